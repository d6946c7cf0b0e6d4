# Persons and their keys, the second signature: against real witnesses on the loopback, without a database.
hash_cheaply
unset PGMESH_OPERATOR_KEY
export HOME=$PWD
printf 'correct horse\n' >pass && chmod 600 pass
printf 'wrong horse\n' >wrong && chmod 600 wrong
expect 'a key under a passphrase' 0 '' operator key --out anna.key --key-passphrase-file pass
verdict 'its mode is 0600' [ "$(stat -c %a anna.key)" = 600 ]
verdict 'it is no plain seed' grep -q '^pgmesh-sealed-key 1 [0-9]* [0-9]* [0-9a-f]* [0-9a-f]* [0-9a-f]*$' anna.key
expect 'as JSON' 0 '' operator key --out vera.key --no-passphrase --output json
holds 'with the public part' '.key == "vera.key" and (.public | test("^[0-9a-f]{64}$")) and .passphrase == false'
vera=$(jq -r .public <<<"$out")
expect 'a key is never overwritten' 1 'never overwritten' operator key --out vera.key --no-passphrase
expect 'a passphrase through a descriptor' 0 '' operator key --out bert.key --key-passphrase-file fd:9 9<pass
expect 'a descriptor that is not open' 1 'is empty or shorter' operator key --out x.key --key-passphrase-file fd:77
chmod 644 pass
expect 'a passphrase that others can read' 1 'is readable by other users' operator key --out x.key --key-passphrase-file pass
chmod 600 pass
printf 'short\n' >short && chmod 600 short
expect 'a short passphrase' 1 'must be one line of 8' operator key --out x.key --key-passphrase-file short
setsid -w "$pgmesh" operator key --out x.key 2>no-terminal </dev/null
verdict 'no terminal to ask on' grep -q 'no terminal is available' no-terminal
verdict 'nothing was made of the refused ones' [ ! -e x.key ]
expect 'no file was specified' 2 'no file was specified' operator key

"$pgmesh" init --open-root-key --cluster orders --out orders --operator root1 --member "db1,database,fra,$net.1:7400" --member "wit1,witness,lux,$net.2:7400" \
    --member "wit2,witness,ams,$net.3:7400" --set realtime=off >/dev/null 2>&1
witnesses_started
first=(--config orders/operator/pgmesh.conf --control orders/wit1/state/control.sock)
one=(--config orders/wit1/node.conf) two=(--config orders/wit2/node.conf)
root=(--root-key orders/root.key)

expect 'init made an admin' 0 '' operator list "${one[@]}" --output json
holds 'who is alone' '.persons == [{"name": "root1", "role": "admin", "revoked": false, "valid": true, "from": 0, "until": 0}] and .two_persons == false'
expect 'no role' 2 'no role was specified' operator add vera --public "$vera" "${root[@]}" "${one[@]}"
expect 'a role of members' 2 'invalid operator role' operator add vera --role witness --public "$vera" "${root[@]}" "${one[@]}"
expect 'no key' 2 'exactly one of --out and --public is required' operator add vera --role viewer "${root[@]}" "${one[@]}"
expect 'two keys' 2 'exactly one of --out and --public is required' operator add vera --role viewer --public "$vera" --out y.key "${root[@]}" "${one[@]}"
expect 'half a key' 2 'invalid public key' operator add vera --role viewer --public abcd "${root[@]}" "${one[@]}"
expect 'a name that is taken' 1 'the name "wit1" is already in use' operator add wit1 --role viewer --public "$vera" "${root[@]}" "${one[@]}"
expect 'no root key' 2 'the root key is required' operator add vera --role viewer --public "$vera" "${one[@]}"
expect 'not the root key' 5 'is not the root key' operator add vera --role viewer --public "$vera" --root-key vera.key "${one[@]}"
expect 'a viewer is added' 0 '' operator add vera --role viewer --public "$vera" "${root[@]}" "${one[@]}"
expect 'an operator is added' 0 '' operator add otto --role operator --out otto.key --no-passphrase --valid 30 "${root[@]}" "${one[@]}" --output json
holds 'the rule is off still' '.role == "operator" and .two_persons == false'
expect 'a lost key leads to its runbook' 5 'lost-key.md' pause --key absent.key "${one[@]}"
expect 'a viewer pauses' 5 'permission denied: vera is a viewer' pause --key vera.key "${one[@]}"
expect 'an operator pauses, without a primary' 4 'no member can execute' pause --key otto.key "${one[@]}"
expect 'an operator changes durability' 5 'permission denied: otto is an operator' durability strict --key otto.key "${one[@]}"
expect 'the complaint as JSON' 5 '' durability strict --key otto.key "${one[@]}" --output json
expect 'the only admin removes, without a primary' 4 'no member can execute' member remove wit2 "${first[@]}"

expect 'a second admin is announced before the root key is opened' 5 'a second admin turns on two-person approval' \
    operator add anna --role admin --out anna2.key --root-key absent.key "${one[@]}"
expect 'only a new admin can decline that' 2 'works only with' operator add otto2 --role operator --no-two-persons "${root[@]}" "${one[@]}"
expect 'an admin is added' 0 '--no-two-persons' operator add anna --role admin --out anna2.key --key-passphrase-file pass "${root[@]}" "${one[@]}" --output json
holds 'from now on it takes two' '.two_persons'
knows() { "$pgmesh" operator list "${two[@]}" --output json | jq -e '.two_persons and (.persons | length == 4)'; }
verdict 'the other witness hears of it' await knows
expect 'the list' 0 '' operator list "${two[@]}"
verdict 'names them' [ "$(grep -cE '^ *(root1 +admin|vera +viewer|otto +operator|anna +admin) +valid' <<<"$out")" = 4 ]
expect 'one of two removes' 9 'cannot remove wit2 yet: the command needs approval by a second admin' member remove wit2 "${first[@]}"
expect 'one of two gives durability up' 9 'needs approval by a second admin' durability async "${first[@]}"
expect 'one of two changes a vote' 4 'no member can execute' member vote wit2 off "${first[@]}"
shown() { "$pgmesh" pending "${two[@]}" --output json | jq -e '.pending | length == 2'; }
verdict 'every member shows what waits' await shown
expect 'as JSON' 0 '' pending "${two[@]}" --output json
holds 'by whom, what, and for how long' '.pending | all(.by == "root1" and .left_s > 500) and any(.command == "member remove" and .target == "wit2")'
number=$(jq -r '.pending[] | select(.target == "wit2") | .number' <<<"$out")
expect 'as a table' 0 '' pending "${two[@]}"
verdict 'with the number' grep -q "^ *$number +root1 +member remove wit2" -E <<<"$out"
expect 'a number that is none' 6 'no command "zz" is waiting for approval' approve zz --key anna2.key --key-passphrase-file pass "${two[@]}"
expect 'no number' 2 'no command was specified' approve --key anna2.key "${two[@]}"
expect 'one'"'"'s own order' 5 'you cannot approve your own command' approve "$number" "${first[@]}"
expect 'an operator approves' 5 'permission denied: otto is an operator' approve "$number" --key otto.key "${two[@]}"
expect 'an unknown member is refused before the key is opened' 6 'nosuch' restart nosuch --key anna2.key --key-passphrase-file wrong "${two[@]}"
expect 'so is a switchover without a target' 1 'no standby' switchover --key anna2.key --key-passphrase-file wrong "${two[@]}"
expect 'and a change of its address' 6 'nosuch' member address nosuch 10.0.0.9 --key anna2.key --key-passphrase-file wrong "${two[@]}"
expect 'and a new certificate for it' 6 'nosuch' member renew nosuch --key anna2.key --key-passphrase-file wrong "${two[@]}"
expect 'and an approval of nothing' 6 'is waiting for approval' approve zz --key anna2.key --key-passphrase-file wrong "${two[@]}"
expect 'a wrong passphrase' 5 'could not decrypt' approve "$number" --key anna2.key --key-passphrase-file wrong "${two[@]}"
expect 'another admin approves, by the other member' 4 'no member can execute' approve "$number" --key anna2.key --key-passphrase-file pass "${two[@]}"
expect 'it waits no longer there' 6 'is waiting for approval' approve "$number" --key anna2.key --key-passphrase-file pass "${two[@]}"
export PGMESH_OPERATOR_KEY=anna2.key
expect 'the key by the environment' 5 'could not decrypt' durability async --key-passphrase-file wrong "${one[@]}"
unset PGMESH_OPERATOR_KEY
mkdir -p .config/pgmesh && cp anna2.key .config/pgmesh/operator.key
expect 'the key in its usual place' 9 'needs approval by a second admin' durability async --key-passphrase-file pass "${one[@]}"
chmod 640 .config/pgmesh/operator.key
expect 'a key that others can read' 5 'is readable by other users' durability async --key-passphrase-file pass "${one[@]}"
rm .config/pgmesh/operator.key

expect 'the rule is on already' 0 '' operator two-persons on "${root[@]}" "${one[@]}"
expect 'the rule as it may not be' 2 'invalid value' operator two-persons perhaps "${root[@]}" "${one[@]}"
expect 'another key turns nothing off' 5 'is not the root key' operator two-persons off --root-key vera.key "${one[@]}"
expect 'the root key turns it off' 0 '' operator two-persons off "${root[@]}" "${one[@]}" --output json
holds 'at once' '.two_persons == false and .two_persons_set == "off"'
off() { "$pgmesh" operator list "${two[@]}" --output json | jq -e '.two_persons_set == "off" and .two_persons == false'; }
verdict 'the other witness hears of it' await off
expect 'one of two is enough then' 4 'no member can execute' member remove wit2 "${first[@]}"
expect 'and back' 0 '' operator two-persons auto "${root[@]}" "${one[@]}"

expect 'a revocation of nobody' 6 'is not an operator' operator remove nora "${root[@]}" "${one[@]}"
expect 'a member is no person' 6 'is not an operator' operator remove wit2 "${root[@]}" "${one[@]}"

# ---- what was signed is exported, and proven without any member
run history --orders "${two[@]}" --output json
holds 'orders are exported as they were signed' '(.cluster_id | length == 32) and (.orders | length >= 2 and all(.name != "+pending" or (.signed | test("^[0-9a-f]{150,}$"))))'
printf '%s\n' "$out" >exported
export_one() { jq "$1" exported >changed; } # a jq expression that changes the document
proves() { expect "$1" "$2" "$3" history --orders --verify "$4" --cluster-file orders/wit1/cluster "${@:5}"; }
proves 'they are proven by the cluster file alone' 0 '' exported
verdict 'and shown' grep -Eq 'Z +root1 \(an admin\) orders: member remove wit2 · signature valid' <<<"$out"
proves 'as JSON' 0 '' exported --output json
holds 'with who ordered what' '.valid and any(.orders[]; .valid and .by == "root1" and .command == "member remove" and .target == "wit2" and .wrong == null)'
cat exported exported >twice
proves 'files of several days' 0 '' twice --output json
holds 'have them all' ".orders | length == 2 * $(jq '[.orders[] | select(.name == "+pending")] | length' exported)"
export_one '.orders[0].signed |= sub("^...."; "9499")'
proves 'a changed order' 1 'of' changed
verdict 'is named' grep -q 'NOT VERIFIED' <<<"$out"
export_one '.orders[0].text |= sub("root1"; "anna")'
proves 'a changed sentence' 1 'commands could not be verified' changed
verdict 'is named, too' grep -q 'does not match the signed command' <<<"$(tr -s ' \n' ' ' <<<"$out")"
export_one '.orders[0].signed |= .[:-2]'
proves 'a cut order' 1 '' changed --output json
holds 'is named by its reason' '.valid == false and .orders[0].wrong == "the signed command is truncated or damaged"'
export_one 'del(.orders[0].signed)'
proves 'one without its signature' 1 'commands could not be verified' changed
export_one '.orders = []'
proves 'no orders' 0 '' changed
head -c 700 exported >changed
proves 'a cut file' 1 'is truncated or damaged' changed
: >changed
proves 'an empty file' 1 'is empty' changed
"$pgmesh" status "${two[@]}" --output json >changed
proves 'another document' 1 'contains no commands' changed
"$pgmesh" init --open-root-key --cluster foreign --out foreign --member "db1,database,fra,$net.8:7400" >/dev/null 2>&1
expect 'orders of another cluster' 7 'contains commands of another cluster' history --orders --verify exported --cluster-file foreign/db1/cluster
export_one 'del(.cluster_id, .roster)'
expect 'that do not say so' 1 'commands could not be verified' history --orders --verify changed --cluster-file foreign/db1/cluster
expect 'a file to prove is for orders' 2 'works only with --orders' history --verify exported
expect 'keys without a file to prove' 2 'work only with --verify' history --orders --cluster-file orders/wit1/cluster "${two[@]}"

expect 'an admin is revoked' 0 '' operator remove anna "${root[@]}" "${one[@]}"
gone() { "$pgmesh" operator list "${two[@]}" --output json | jq -e '.two_persons == false and any(.persons[]; .name == "anna" and .revoked and (.valid | not))'; }
verdict 'everywhere' await gone
expect 'no order of the revoked one is taken' 5 'the key of anna is revoked' pause --key anna2.key --key-passphrase-file pass "${two[@]}"
expect 'with one admin left, one suffices' 4 'no member can execute' member remove wit2 "${first[@]}"
expect 'a revoked name stays taken' 1 'cannot be reused until' operator add anna --role viewer --public "$vera" "${root[@]}" "${one[@]}"
verdict 'the journal names who asked, and what' grep -q 'event 1 +pending root1 (an admin) orders: member remove wit2; it waits' orders/wit2/state/journal
expect 'a rule that could not be met' 1 'two-person approval requires at least two admins' operator two-persons on "${root[@]}" "${one[@]}"
expect 'the last admin may go, and that is said' 0 'no operator with the admin role is left' operator remove root1 "${root[@]}" "${one[@]}"

# ---- no admin is left, and then two who decline approval
expect 'the root key alone adds an admin' 0 '' operator add ida --role admin --out ida.key --no-passphrase "${root[@]}" "${one[@]}"
verdict 'who is the only one, so nothing is announced' [ -z "$err" ]
expect 'a second admin declines approval' 0 '' operator add jan --role admin --out jan.key --no-passphrase --no-two-persons "${root[@]}" "${one[@]}"
verdict 'without a notice' [ -z "$err" ]
verdict 'it is off everywhere' await off
expect 'and one admin is enough' 4 'no member can execute' member remove wit2 --key jan.key "${one[@]}"

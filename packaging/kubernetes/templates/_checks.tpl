{{/* Stops with a list of the error, its detail and a hint. */}}
{{- define "pgmesh.refuse" -}}
{{- fail (printf "%s\nDETAIL:  %s\nHINT:  %s" (index . 0) (index . 1) (index . 2)) }}
{{- end }}

{{/* "helm lint" goes on after a failure, so every template also renders nothing without a cluster. */}}
{{- define "pgmesh.checkGenerated" -}}
{{- if not (and .Values.cluster .Values.members (or .Values.hostsToken .Values.existingSecrets)) }}
{{- include "pgmesh.refuse" (list "the values do not describe a pgmesh cluster" "The chart needs the members and keys that \"pgmesh init\" generates." "Run \"pgmesh init --kubernetes\", and pass the values.yaml that it writes.") }}
{{- end }}
{{- end }}

{{- define "pgmesh.checkValues" -}}
{{- if ne .Values.namespace .Release.Namespace }}
{{- include "pgmesh.refuse" (list (printf "cluster %q was created for namespace %q" .Values.cluster .Values.namespace) "The namespace is part of the members' addresses." (printf "Pass --namespace %s." .Values.namespace)) }}
{{- end }}
{{- if ne .Values.cluster .Release.Name }}
{{- include "pgmesh.refuse" (list (printf "release %q is not named after cluster %q" .Release.Name .Values.cluster) "pgmesh finds the release by the cluster's name." (printf "Name the release %s." .Values.cluster)) }}
{{- end }}
{{- if not .Values.image }}
{{- include "pgmesh.refuse" (list "no image is specified" "pgmesh does not publish a container image." "Build one with \"make container\", push it to your registry, and set the value \"image\".") }}
{{- end }}
{{- range $path, $_ := .Files.Glob "**.key" }}
{{- include "pgmesh.refuse" (list (printf "the chart's directory contains the key file %q" $path) "Helm stores every file of the chart's directory in Kubernetes, which would expose the key." "Move the cluster's directory out of the chart.") }}
{{- end }}
{{- $all := list .Values.settings .Values.database.settings (.Values.witness.settings | default dict) .Values.port.settings }}
{{- $ofServers := list .Values.settings .Values.database.settings }}
{{- range $name, $member := .Values.members }}
{{- if has $name (list "rw" "ro") }}
{{- include "pgmesh.refuse" (list (printf "member name %q is reserved" $name) (printf "The chart creates a Service named %s-%s." $.Values.cluster $name) "Create the cluster with another name for this member.") }}
{{- end }}
{{- if not (or $member.external $member.files $.Values.existingSecrets) }}
{{- include "pgmesh.refuse" (list (printf "member %q has no keys" $name) "A member cannot be added by editing the values." "Use \"pgmesh member add --kubernetes\".") }}
{{- end }}
{{- if not $member.external }}{{ include "pgmesh.checkLog" (list $ $name $member) }}{{ end }}
{{- $all = append $all ($member.settings | default dict) }}
{{- if eq $member.role "database" }}{{ $ofServers = append $ofServers ($member.settings | default dict) }}{{ end }}
{{- end }}
{{- range $settings := $all }}
{{- range list "member" "listen" "relay_listen" "http_listen" "http_tls_cert" "pg_port" "data_dir" "state_dir" "control_socket" "cluster_file" "key_file" "user" "local_port" "local_port_replicas" "local_port_listen" }}
{{- if hasKey $settings . }}
{{- include "pgmesh.refuse" (list (printf "option %q cannot be set in this chart" .) "The chart's Services, probes and volumes depend on it." "Remove it from the values.") }}
{{- end }}
{{- end }}
{{- end }}
{{- range $settings := $ofServers }}
{{- /* PostgreSQL must listen on the pod's address, and have its socket where the chart's scripts look for it. */}}
{{- range $option, $pattern := dict "pg_listen" `(^|,) *(\*|0\.0\.0\.0) *(,|$)` "socket_dir" `^(/var)?/run/postgresql/?$` }}
{{- if and (hasKey $settings $option) (not (kindIs "invalid" (get $settings $option))) (not (regexMatch $pattern (toString (get $settings $option)))) }}
{{- include "pgmesh.refuse" (list (printf "option %q cannot be set to %q in this chart" $option (toString (get $settings $option))) "The chart's Services, probes and volumes depend on it." "Remove it from the values.") }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes a list of the root, a member's name and the member. "pgmesh init" may have put the options into its node.conf. */}}
{{- define "pgmesh.checkLog" -}}
{{- $root := first . }}{{ $name := index . 1 }}{{ $member := last . }}
{{- $lines := print (dig "files" "node.conf" "" $member | b64dec) "\n" (include "pgmesh.settings" (list $root $member)) }}
{{- $size := include "pgmesh.option" (list "keep_wal" $lines) }}
{{- $units := dict "" 1048576 "b" 1 "kb" 1024 "mb" 1048576 "gb" 1073741824 "tb" 1099511627776 }}
{{- $bytes := mulf (regexFind "^[0-9.]+" $size) (get $units (regexFind "[a-z]*$" (lower $size))) }}
{{- if and $bytes (eq $member.role "database") }}
{{- include "pgmesh.refuse" (list (printf "option \"keep_wal\" cannot be set for database server %q" $name) "Only a witness keeps a log." "Move the option to witness.settings.") }}
{{- else if $bytes }}
{{- $volume := $root.Values.witness.storage.size }}
{{- $units = dict "M" 1e6 "G" 1e9 "T" 1e12 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- $needed := addf (mulf $bytes 1.1) 134217728 }}
{{- if gt $needed (mulf (regexFind "^[0-9.]+" $volume) (get $units (regexFind "[A-Za-z]+$" $volume))) }}
{{- include "pgmesh.refuse" (list (printf "the log of witness %q does not fit on its volume" $name) (printf "keep_wal is %s, and witness.storage.size is %s." $size $volume) (printf "Lower keep_wal, or raise the size to %dGi. For an installed witness, see \"Enlarge the volumes\" in the guide." (divf $needed 1073741824 | ceil | int))) }}
{{- end }}
{{- $directory := include "pgmesh.option" (list "wal_dir" $lines) }}
{{- if and (isAbs $directory) (not (hasPrefix "/var/lib/pgmesh/" (print (clean $directory) "/"))) }}
{{- include "pgmesh.refuse" (list (printf "the log of witness %q is not on its volume" $name) (printf "Directory %q would be lost with the pod." $directory) "Remove the option wal_dir.") }}
{{- end }}
{{- end }}
{{- end }}

{{/* The wrong file would replace the members' keys, or delete a member's pod without regard to the disruption budget. */}}
{{- define "pgmesh.checkInstalled" -}}
{{- range $name, $member := .Values.members }}
{{- if and (not $member.external) $member.files }}
{{- $secret := lookup "v1" "Secret" $.Release.Namespace (printf "%s-%s" $.Values.cluster $name) }}
{{- $installed := dig "data" "cluster" "" $secret }}
{{- if and $installed (ne $installed (get $member.files "cluster")) }}
{{- include "pgmesh.refuse" (list (printf "the values belong to another cluster named %q" $.Values.cluster) (printf "The cluster file of member %q differs from the installed one." $name) "Use the values.yaml that this cluster was installed with.") }}
{{- end }}
{{- $passwords := dig "data" "pg.pass" "" $secret }}
{{- $isOurs := eq (sha256sum $passwords) (dig "metadata" "annotations" "pgmesh/passwords-checksum" "" $secret) }}
{{- if and $passwords (ne $passwords (get $member.files "pg.pass")) (not $isOurs) (not $.Values.existingSecrets) }}
{{- include "pgmesh.refuse" (list (printf "the Secret of member %q has passwords that are not in the values" $name) "Upgrading could bring back passwords that were changed in the Secret." "Follow \"Passwords that were changed in the Secrets\" in docs/reference/helm-chart.md.") }}
{{- end }}
{{- end }}
{{- end }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- $labels := .spec.selector.matchLabels | default dict }}
{{- $name := get $labels "pgmesh/member" }}
{{- if and (eq (get $labels "pgmesh/cluster") $.Values.cluster) (not (hasKey $.Values.members $name)) }}
{{- include "pgmesh.refuse" (list (printf "member %q is missing from the values" $name) "Upgrading with these values would delete the member's pod." (printf "Use the current values.yaml. If the member has been removed, set members.%s.external to true." $name)) }}
{{- end }}
{{- end }}
{{- end }}

{{/* Anti-affinity gives each member a node of its own, so a layout that survives any site also survives any node. */}}
{{- define "pgmesh.checkLayout" -}}
{{- $votes := dict }}{{ $voters := 0 }}{{ $databaseSites := dict }}
{{- range .Values.members }}
{{- if .votes }}
{{- $voters = add1 $voters }}
{{- $_ := set $votes .site (add1 (get $votes .site | default 0)) }}
{{- end }}
{{- if eq .role "database" }}{{ $_ := set $databaseSites .site true }}{{ end }}
{{- end }}
{{- $hint := "Use at least three sites; one site can be a witness outside Kubernetes. If you have only one zone, set siteLabel to a node label that identifies racks or nodes. If you do not need high availability, set development to true." }}
{{- if lt (len $databaseSites) 2 }}
{{- include "pgmesh.refuse" (list "the loss of one site would stop the cluster" "All database servers are in the same site." $hint) }}
{{- end }}
{{- if lt (len $votes) 3 }}
{{- include "pgmesh.refuse" (list "the loss of one site would stop the cluster" "The voters are in fewer than three sites." $hint) }}
{{- end }}
{{- range $site, $count := $votes }}
{{- if and (ne $.Values.rule "sites") (ge (mul 2 $count) $voters) }}
{{- include "pgmesh.refuse" (list "the loss of one site would stop the cluster" (printf "Site %q has %d of the %d votes." $site $count $voters) "Give every site fewer than half of the votes.") }}
{{- end }}
{{- end }}
{{- end }}

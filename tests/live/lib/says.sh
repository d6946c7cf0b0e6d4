# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh.
# says.sh: checks what a command prints. It is part of lib.sh.
#
# A pattern is a basic regular expression. pgmesh wraps its messages, so line breaks and runs of blanks count as one blank.
# The last command's output stays in $work/log/said.txt.

log_matches() { # file in $work/log, pattern
    tr -s '\n ' ' ' <"$work/log/$1" | grep -a -- "$2" >/dev/null
}

# The exit status is ignored, because "status" and "ready" fail whenever they report a problem.
says() { # pattern, command...
    logged said.txt "${@:2}" || :
    log_matches said.txt "$1"
}

refuses() { # pattern, command...
    ! logged said.txt "${@:2}" && log_matches said.txt "$1" && return
    sed 's/^/# /' "$work/log/said.txt"
    return 1
}

# Examines the last output once more.
said() { log_matches said.txt "$1"; } # pattern

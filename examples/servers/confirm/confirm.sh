# Runs an experiment that shows a bug without the simulator, after its control.
#
# The script exits with 1 if the bug shows, with 0 if it does not, and with 2 if it could not run or its control failed.
set -euo pipefail
shopt -s inherit_errexit
trap 'conclude 2 "The script could not run."' EXIT

conclude() {
    trap - EXIT
    echo "$2"
    exit "$1"
}

# Fails if one of these programs is missing.
needs() { hash "$@"; }

# `within SECONDS COMMAND...` repeats the command, without its output, until it succeeds. Fails after that time.
within() {
    local deadline=$((SECONDS + $1))
    until "${@:2}" &>/dev/null; do
        ((SECONDS < deadline)) || { echo "no success within $1 s: ${*:2}"; return 1; }
        sleep 0.2
    done
}

# End a trial, in which the program has kept or broken its promise. Any other end means that the trial could not run.
kept() { exit 200; }
broken() { exit 201; }

# Calls the given function with `fault=false` and then with `fault=true`. Each call has a subshell in an empty
# directory. The first command that fails ends it, and its background jobs are killed.
confirm() {
    for fault in false true; do
        if $fault; then echo "With the fault:"; else echo "Control:"; fi
        # In a condition, the subshell would ignore `set -e`.
        set +e
        (
            set -e
            directory=$(mktemp -d)
            trap 'set +e; { kill -9 $(jobs -p); wait; } 2>/dev/null; rm -rf "$directory"' EXIT
            cd "$directory"
            "$1"
        )
        case $fault,$? in
        false,200) ;;
        false,201) conclude 2 "The control has failed." ;;
        true,200) conclude 0 "The bug does not show." ;;
        true,201) conclude 1 "The bug shows." ;;
        *) exit ;;
        esac
    done
}

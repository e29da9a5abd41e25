# The common parts of the scripts that show a hanging server.

is_ready_or_has_exited() { pg_isready || ! pg_ctl status; }

# Prints the end of the server's log, and its processes.
describe_hang() {
    grep -Ev 'FATAL:  the database|DETAIL' log | tail
    ps -e -o args | grep '^postgres'
}

# Calls a function with its own mounts and processes. PostgreSQL does not run as root, so the user there is `nobody`.
in_namespaces() {
    export fault
    unshare --map-user=nobody --map-group=65534 --keep-caps --mount --pid --kill-child --mount-proc \
        bash -euo pipefail -c "$(declare -f); $1"
}

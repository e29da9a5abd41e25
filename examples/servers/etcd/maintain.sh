#!/usr/bin/env bash
# Maintains one member of etcd over HTTP: maintain.sh HOST compact|defragment|hash
set -eu
host=$1

# ask PORT METHOD PATH BODY
ask() {
    exec 3<>"/dev/tcp/$host/$1"
    printf '%s %s HTTP/1.0\r\nContent-Length: %d\r\n\r\n%s' "$2" "$3" "${#4}" "$4" >&3
    answer=$(cat <&3)
    [[ $answer == "HTTP/1.0 200"* ]] || { echo "${answer##*$'\n\r\n'}" >&2; exit 1; }
}

# Prints a number of the last answer.
field() {
    [[ $answer =~ \"$1\":\"?([0-9]+) ]]
    echo "${BASH_REMATCH[1]}"
}

case $2 in
compact)
    ask 2379 POST /v3/maintenance/status '{}'
    ask 2379 POST /v3/kv/compaction "{\"revision\": $(field revision)}"
    ;;
defragment) ask 2379 POST /v3/maintenance/defragment '{}' ;;
hash)
    # A linearizable read waits until the member has caught up. So one that is cut off fails, and only wrong data differ.
    ask 2379 POST /v3/kv/range '{"key": "AA=="}'
    # The gateway of 3.4 lacks this request.
    ask 2380 GET /members/hashkv '{}'
    field revision
    field hash
    ;;
esac

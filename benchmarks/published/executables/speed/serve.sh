#!/usr/bin/env bash
# Runs a server. The first of its group is killed once, and starts again.
#
#   serve.sh INDEX COMMAND...
index=$1
shift
# A run that only fills the cache ends with the first of these.
sleep 0.05
sleep 0.05
if [ "$index" = 0 ]; then
    timeout -s KILL 12 "$@"
    sleep 1
fi
rm -f /data/postmaster.pid
exec "$@"

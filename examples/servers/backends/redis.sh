# Starts a Redis that keeps each acknowledged write. A power failure can damage the end of its log.
manifest=/tmp/appendonlydir/appendonly.aof.manifest
[ ! -e $manifest ] || echo y | redis-check-aof --fix $manifest
exec redis-server --protected-mode no --dir /tmp --save '' --appendonly yes --appendfsync always

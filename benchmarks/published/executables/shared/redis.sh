# Starts a Redis that keeps each acknowledged write. A power failure can damage the end of its log.
echo y | redis-check-aof --fix /tmp/appendonlydir/*.manifest
exec redis-server --protected-mode no --dir /tmp --appendonly yes --appendfsync always

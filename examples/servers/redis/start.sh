# A power failure can leave a damaged end of the log. The manual then asks for this repair.
echo y | redis-check-aof --fix /tmp/appendonlydir/appendonly.aof.manifest

# The log is rewritten when it has doubled, as by default, but already from 300 bytes on.
exec redis-server --protected-mode no --dir /tmp --save '' \
    --appendonly yes --appendfsync always --auto-aof-rewrite-min-size 300

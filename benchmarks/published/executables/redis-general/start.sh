# A power failure can leave a damaged end of the log. The manual then asks for this repair.
# The log is a single file before Redis 7.
for log in /tmp/appendonly.aof /tmp/appendonlydir/appendonly.aof.manifest; do
    [ ! -f "$log" ] || echo y | redis-check-aof --fix "$log"
done

exec redis-server /etc/redis.conf

# A power failure can leave a damaged end of the log. The manual then asks for this repair.
echo y | redis-check-aof --fix /tmp/appendonlydir/appendonly.aof.manifest

exec redis-server /etc/redis.conf

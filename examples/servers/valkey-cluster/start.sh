# A power failure can leave a damaged end of the log. The manual then asks for this repair.
# Naming the last file avoids a bug: given the manifest, the tool rejects each base file.
last=$(tail -n 1 /tmp/appendonlydir/appendonly.aof.manifest | cut -d ' ' -f 2)
[ -z "$last" ] || echo y | valkey-check-aof --fix "/tmp/appendonlydir/$last"

exec valkey-server /etc/valkey.conf

set -e
# The first start copies the primary, before any fault.
if [ ! -f /data/standby.signal ]; then
    pg_basebackup -D /data -d 'host=primary user=postgres tcp_user_timeout=2000' -R -X fetch -c fast --no-manifest
    sync
fi
rm -f /data/postmaster.pid
exec postgres -D /data

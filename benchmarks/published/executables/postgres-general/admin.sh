# Starts and maintains the servers: admin.sh start|follow|set-up|publish|archive
set -eu

sql() { psql -h "$1" -Atc "$2"; }

start() {
    # A power failure can leave an empty lock file, which an operator must remove.
    rm -f /data/postmaster.pid
    exec postgres -D /data
}

case $1 in
start) start ;;
follow)
    # The first start copies the primary, before any fault.
    if [ ! -d /data ]; then
        pg_basebackup -D /data -d application_name=standby -R --create-slot --slot standby -c fast --no-manifest --no-sync
        sync
    fi
    start
    ;;
set-up)
    psql -h primary -v ON_ERROR_STOP=1 -1 -f schema.sql -f primary-schema.sql
    psql -h subscriber -v ON_ERROR_STOP=1 -1 -f schema.sql
    sql primary "checkpoint; select pg_create_physical_replication_slot('archive', true)"
    sql subscriber "create subscription shop connection 'service=shop' publication shop"
    ;;
publish)
    published=$(sql primary "select 1 from pg_publication_tables where tablename = 'orders'")
    [ -n "$published" ] || sql primary 'alter publication shop add table orders'
    sql subscriber 'alter subscription shop refresh publication'
    ;;
archive)
    # From release 15 on, this fetches the WAL since the position of the slot. The message gives the new segment a record.
    sql primary 'select pg_switch_wal()'
    end=$(sql primary "select pg_logical_emit_message(true, 'archive', '')")
    pg_receivewal -D "$(mktemp -d)" --slot archive --endpos "$end" --synchronous --no-loop
    ;;
esac

# The servers of the job queues, for a trial of confirm.sh. Each has only a Unix socket, in the directory of the trial.

redis() { redis-cli -e -s redis.socket "$@"; }

# Starts a Redis that keeps all writes.
start_redis() {
    export REDIS_SOCKET=$PWD/redis.socket
    redis-server --port 0 --unixsocket redis.socket --appendonly yes --appendfsync always >>redis.log &
    within 30 redis dbsize
}

start_postgres() {
    export PGDATA=$PWD/data PGHOST=$PWD PGUSER=postgres PGDATABASE=postgres
    # PostgreSQL does not run as root.
    local as_nobody=(unshare --map-user=nobody --map-group=65534)
    [ -d data ] || "${as_nobody[@]}" initdb -U postgres -E UTF8 --no-locale --no-sync --auth trust >/dev/null
    "${as_nobody[@]}" postgres -c listen_addresses= -k "$PGHOST" &>>postgres.log &
    postgres_pid=$!
    within 60 pg_isready
}

stop_postgres() {
    kill -INT "$postgres_pid"
    wait "$postgres_pid"
}

# Starts a worker, whose children end with it. Its output goes to worker.log.
start_worker() {
    unshare --map-current-user --pid --kill-child "$@" &>>worker.log &
}

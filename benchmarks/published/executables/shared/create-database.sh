# Creates a small database in /data, and runs the given files of SQL in it.
set -e
initdb -D /data -U postgres --no-locale -E UTF8 --wal-segsize 1
echo host all,replication all all trust >/data/pg_hba.conf
cat >>/data/postgresql.conf <<END
listen_addresses = '0.0.0.0'
unix_socket_directories = ''
shared_buffers = 4MB
max_connections = 40
max_files_per_process = 64
authentication_timeout = 2s
tcp_keepalives_idle = 2
tcp_keepalives_interval = 1
tcp_keepalives_count = 2
END
# A recovery syncs each file, and two thirds of them would belong to the templates.
cat "$@" - <<END | postgres --single -D /data -c exit_on_error=on postgres
update pg_database set datistemplate = false;
drop database template0;
drop database template1;
END

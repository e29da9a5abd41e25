# Creates a small database in /data, with a table for the work that is done.
set -e
initdb -D /data -U postgres --no-locale -E UTF8 --wal-segsize 1
echo host all all all trust >/data/pg_hba.conf
cat >>/data/postgresql.conf <<END
listen_addresses = '*'
unix_socket_directories = ''
shared_buffers = 8MB
max_files_per_process = 64
io_method = sync
restart_after_crash = off

# A client that vanishes must not keep its locks.
tcp_keepalives_idle = 5
tcp_keepalives_interval = 1
tcp_user_timeout = 10s
END
# A recovery syncs each file, and two thirds of them would belong to the templates.
postgres --single -D /data -c exit_on_error=on postgres <<END
create table done (number int);
update pg_database set datistemplate = false;
drop database template0;
drop database template1;
END

create table events (id serial);
alter system set wal_keep_size = '1GB';
alter system set wal_sender_timeout = '5s';
alter system set wal_receiver_timeout = '5s';
alter system set wal_retrieve_retry_interval = '1s';

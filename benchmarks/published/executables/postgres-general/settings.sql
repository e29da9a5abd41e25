alter system set wal_sender_timeout = '5s';
alter system set wal_receiver_timeout = '5s';
alter system set wal_retrieve_retry_interval = '1s';
-- A restart by the server itself hangs if it meets an error of the disk.
alter system set restart_after_crash = off;

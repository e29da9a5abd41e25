alter system set wal_level = logical;
alter system set max_prepared_transactions = 100;
alter system set synchronous_standby_names = 'standby';
alter system set synchronous_commit = remote_apply;
alter system set shared_buffers = '16MB';

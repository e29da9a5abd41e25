create table lists (key bigint primary key, elements text not null);
-- A recovery syncs each file, and two thirds of them would belong to the templates.
update pg_database set datistemplate = false;
drop database template0;
drop database template1;

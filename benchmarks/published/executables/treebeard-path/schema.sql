create table site_page (id serial primary key, path varchar(255) unique not null, depth int not null, numchild int not null);
insert into site_page (path, depth, numchild) values ('0001', 1, 0);

insert into accounts select generate_series(0, 7), 0, '';
create table payments (id int primary key);
create table events (batch int, line int);
create table totals (batch int, lines int);
create publication shop for table accounts;
create extension amcheck;

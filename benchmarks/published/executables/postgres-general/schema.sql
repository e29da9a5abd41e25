create table accounts (id int primary key, orders int, address char(800));
create table orders (id int primary key, account int);

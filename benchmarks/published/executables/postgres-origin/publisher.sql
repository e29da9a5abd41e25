create table orders (id serial, customer int);
create publication orders for table orders;

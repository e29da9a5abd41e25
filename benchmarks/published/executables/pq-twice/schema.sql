create table orders (id text);

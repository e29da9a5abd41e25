create table orders (
    id serial primary key,
    reference text not null unique,
    email text not null,
    total int not null
);

create table invoices (
    number int primary key,
    order_id int not null unique references orders
);

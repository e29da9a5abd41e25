create table products (
    id serial primary key,
    name text not null,
    price int not null
);

create table cards (
    id serial primary key,
    code text not null unique,
    value int not null
);

create table carts (
    id serial primary key,
    reference text not null unique,
    total int not null,
    paid boolean not null default false
);

create table debits (
    id serial primary key,
    card_id int not null references cards,
    cart_id int not null references carts,
    amount int not null
);

insert into products (name, price) values ('Sweater', 3500), ('Cap', 1500), ('Socks', 800);

create table products (
    id serial primary key,
    name text not null,
    price int not null
);

create table carts (
    id serial primary key,
    reference text not null unique,
    status text not null default 'open',
    amount int,
    payment text
);

create table items (
    cart_id int references carts,
    product_id int references products,
    quantity int not null check (quantity > 0),
    primary key (cart_id, product_id)
);

create table orders (
    id serial primary key,
    cart_id int not null unique references carts,
    total int not null
);

insert into products (name, price) values ('Mug', 1200), ('Shirt', 2500), ('Poster', 900);

create table payments (
    id serial primary key,
    charge text not null unique,
    amount int not null
);

create table refunds (
    id serial primary key,
    payment_id int not null references payments,
    reference text not null unique,
    amount int not null check (amount > 0),
    status text not null default 'pending'
);

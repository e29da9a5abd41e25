create table wallets (
    id serial primary key,
    owner text not null unique,
    card text not null,
    balance int not null default 1000
);

create table usage (
    id serial primary key,
    wallet_id int not null references wallets,
    job text not null unique,
    cost int not null check (cost > 0)
);

create table recharges (
    id serial primary key,
    wallet_id int not null references wallets,
    amount int not null,
    charge text
);

create table accounts (
    id serial primary key,
    email text not null unique,
    credits int not null default 0
);

create table checkouts (
    id serial primary key,
    account_id int not null references accounts,
    reference text not null unique,
    credits int not null,
    status text not null default 'created'
);

create table payment_events (
    id text primary key,
    type text not null
);

create table ledger (
    id serial primary key,
    account_id int not null references accounts,
    checkout_id int not null references checkouts,
    credits int not null
);

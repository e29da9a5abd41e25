create table accounts (
    id serial primary key,
    email text not null unique,
    card text
);

create table invoices (
    id serial primary key,
    account_id int not null references accounts,
    number text not null unique,
    amount int not null check (amount > 0),
    card text,
    status text not null default 'due'
);

create table payments (
    id serial primary key,
    invoice_id int not null references invoices,
    amount int not null
);

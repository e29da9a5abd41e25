create table accounts (
    id serial primary key,
    email text not null unique,
    password text not null,
    token text not null unique default gen_random_uuid(),
    wrapped_key text,
    key_version int not null default 1
);

create table ciphers (
    id serial primary key,
    account_id int not null references accounts,
    name text not null,
    data text not null,
    key_version int not null,
    unique (account_id, name)
);

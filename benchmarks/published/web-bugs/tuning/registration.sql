create table users (
    id serial primary key,
    email text not null unique,
    password text not null,
    code text not null unique default gen_random_uuid(),
    token text not null unique default gen_random_uuid(),
    mailed boolean not null default false,
    confirmed boolean not null default false
);

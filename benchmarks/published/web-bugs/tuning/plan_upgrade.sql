create table members (
    id serial primary key,
    email text not null unique,
    plan text not null default 'free'
);

create table events (
    id text primary key,
    error boolean not null default false
);

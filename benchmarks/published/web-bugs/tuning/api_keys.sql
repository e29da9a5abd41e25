create table keys (
    id serial primary key,
    name text not null unique,
    token text not null unique default gen_random_uuid(),
    active boolean not null default true
);

create table users (
    id serial primary key,
    email text not null unique,
    hash text not null,
    token text not null unique default gen_random_uuid()
);

create table catalogs (
    id serial primary key,
    name text not null unique
);

create table grants (
    catalog_id int references catalogs,
    user_id int references users,
    privilege text not null,
    primary key (catalog_id, user_id)
);

create table users (
    id serial primary key,
    email text not null unique,
    hash text not null
);

create table codes (
    code text primary key default gen_random_uuid(),
    user_id int not null references users,
    state text not null,
    used boolean not null default false,
    unique (user_id, state)
);

create table tokens (
    token text primary key default gen_random_uuid(),
    user_id int not null references users
);

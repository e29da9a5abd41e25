create table users (
    id serial primary key,
    name text not null unique,
    hash text not null,
    token text not null default gen_random_uuid(),
    last_login timestamptz
);

create table login_events (
    id serial primary key,
    user_id int not null references users,
    at timestamptz not null default now()
);

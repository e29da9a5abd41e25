create table users (
    id serial primary key,
    email text not null unique,
    hash text not null
);

create table sessions (
    token text primary key default gen_random_uuid(),
    user_id int not null references users,
    device text not null,
    unique (user_id, device)
);

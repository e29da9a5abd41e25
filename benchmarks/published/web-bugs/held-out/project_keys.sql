create table projects (
    id serial primary key,
    name text not null unique,
    password text not null,
    token text not null unique default gen_random_uuid()
);

create table api_keys (
    id serial primary key,
    project_id int not null references projects,
    note text not null,
    secret text not null unique default 'sk-' || gen_random_uuid(),
    status text not null default 'active',
    unique (project_id, note)
);

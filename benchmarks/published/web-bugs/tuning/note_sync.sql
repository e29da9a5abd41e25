create table vaults (
    id serial primary key,
    owner text not null unique,
    cursor int not null default 0
);

create table notes (
    vault_id int references vaults,
    name text,
    revision int not null,
    body text not null,
    cursor int not null,
    primary key (vault_id, name)
);

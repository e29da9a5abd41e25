create table indexes (
    id serial primary key,
    name text not null unique,
    projects text[] not null default '{}'
);

create table files (
    id serial primary key,
    index_id int not null references indexes,
    project text not null,
    filename text not null,
    sha256 text not null,
    content text not null,
    unique (index_id, filename)
);

insert into indexes (name) values ('company');

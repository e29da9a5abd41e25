create table sources (
    id serial primary key,
    name text not null unique
);

create table records (
    source_id int references sources,
    key text,
    value text not null,
    primary key (source_id, key)
);

create table batches (
    source_id int references sources,
    reference text,
    added int not null,
    updated int not null,
    primary key (source_id, reference)
);

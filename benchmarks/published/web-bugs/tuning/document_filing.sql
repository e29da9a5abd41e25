create table documents (
    id serial primary key,
    title text not null,
    checksum text not null unique,
    correspondent text not null default 'none',
    upload text,
    filename text,
    status text not null default 'pending'
);

create table spaces (
    id serial primary key,
    name text not null unique
);

create table pages (
    id serial primary key,
    space_id int not null references spaces,
    parent_id int references pages,
    name text not null,
    path text not null,
    body text not null,
    unique (space_id, name)
);

create table page_operations (
    page_id int primary key references pages
);

create table files (
    id serial primary key,
    name text not null unique,
    total int not null,
    uploaded int not null default 0,
    content text
);

create table chunks (
    file_id int references files,
    number int,
    data text not null,
    primary key (file_id, number)
);

create table folders (
    id serial primary key,
    parent_id int references folders,
    name text not null
);

create table files (
    id serial primary key,
    folder_id int not null references folders,
    name text not null,
    content text not null,
    unique (folder_id, name)
);

insert into folders (parent_id, name) values (null, 'Agents'), (1, 'writer'), (1, 'analyst');

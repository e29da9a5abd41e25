create table posts (
    id serial primary key,
    title text not null unique,
    flat text not null default '',
    rendered int not null default 0
);

create table replies (
    id serial primary key,
    post_id int not null references posts,
    reference text not null unique,
    body text not null
);

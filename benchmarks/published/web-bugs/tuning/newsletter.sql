create table subscribers (
    id serial primary key,
    email text not null unique
);

create table campaigns (
    id serial primary key,
    subject text not null unique,
    body text not null,
    status text not null default 'draft',
    position int not null default 0
);

insert into subscribers (email) select 'reader' || n || '@example.com' from generate_series(1, 20) n;

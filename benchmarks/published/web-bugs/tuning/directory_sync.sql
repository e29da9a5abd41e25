create table users (
    id serial primary key,
    login text not null unique,
    department text not null,
    active boolean not null default true
);

insert into users (login, department) select 'staff' || n, 'Support' from generate_series(1, 30) n;

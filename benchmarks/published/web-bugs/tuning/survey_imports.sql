create table surveys (
    id serial primary key,
    name text not null unique
);

create table uploads (
    id serial primary key,
    survey_id int not null references surveys,
    filename text not null,
    content text not null,
    status text not null default 'uploaded',
    unique (survey_id, filename)
);

create table posts (
    id serial primary key,
    survey_id int not null references surveys,
    title text not null,
    location text not null
);

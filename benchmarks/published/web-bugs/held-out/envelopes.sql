create table envelopes (
    id serial primary key,
    title text not null unique,
    content text not null,
    status text not null default 'draft'
);

create table recipients (
    id serial primary key,
    envelope_id int not null references envelopes,
    email text not null,
    token uuid not null unique default gen_random_uuid(),
    status text not null default 'unsigned',
    signature text,
    unique (envelope_id, email)
);

create table certificates (
    envelope_id int primary key references envelopes,
    digest text not null
);

create table inboxes (
    id serial primary key,
    address text not null unique,
    prompt text not null
);

create table processed_emails (
    id serial primary key,
    inbox_id int not null references inboxes,
    message_id text not null unique,
    sender text not null,
    body text not null
);

create table replies (
    email_id int primary key references processed_emails,
    body text not null
);

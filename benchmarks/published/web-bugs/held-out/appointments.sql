create table hosts (
    id serial primary key,
    email text not null unique
);

create table bookings (
    id serial primary key,
    host_id int not null references hosts,
    reference text unique,
    guest text not null,
    starts timestamp not null,
    status text not null default 'accepted',
    rescheduled_from int references bookings
);

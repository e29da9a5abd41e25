create table snippets (
    id serial primary key,
    name text not null unique,
    source text not null
);

create table runs (
    id serial primary key,
    snippet_id int not null references snippets,
    reference text not null unique,
    status text not null default 'queued',
    output text
);

create table task_results (
    task int primary key,
    outcome text not null
);

create table payments (id text);

create table orders (id int, customer int);
create table customers (id int primary key);
create function add_customer() returns trigger language plpgsql as $$ begin
    insert into public.customers values (new.customer); return null;
    exception when unique_violation then return null;
end $$;
create trigger add_customer after insert on orders for each row execute function add_customer();
alter table orders enable always trigger add_customer;

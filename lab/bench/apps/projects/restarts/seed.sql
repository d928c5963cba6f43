-- Stands for a large import.
select pg_sleep(40);
create table notes (text text);

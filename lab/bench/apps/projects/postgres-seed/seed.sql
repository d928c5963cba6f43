-- Stands for a large import.
select pg_sleep(15);
create table notes (text text);

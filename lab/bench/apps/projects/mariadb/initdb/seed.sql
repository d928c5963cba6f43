-- Stands for a large import.
do sleep(20);
create table notes (note text);

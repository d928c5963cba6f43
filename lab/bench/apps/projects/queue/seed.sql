create table jobs (name text, done boolean not null default false);

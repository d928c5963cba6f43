insert into notes values ('release-1');

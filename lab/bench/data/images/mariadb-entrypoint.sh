#!/bin/sh -e
# Like the official image, it imports only into an empty folder, and listens on TCP only afterwards.
if [ "$1" = mariadbd ] && [ ! -d /var/lib/mysql/mysql ]; then
  mariadb-install-db --auth-root-authentication-method=normal --force --skip-test-db
  mariadbd --skip-networking &
  until mariadb-admin ping > /dev/null 2>&1; do sleep 1; done
  mariadb --execute 'create database shop'
  for file in /docker-entrypoint-initdb.d/*.sql; do
    if [ -f "$file" ]; then mariadb shop < "$file"; fi
  done
  mariadb-admin shutdown
  wait
fi
exec "$@"

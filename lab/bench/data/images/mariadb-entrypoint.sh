#!/bin/sh
# Like the official image, it imports only into an empty folder, and listens on TCP only afterwards.
set -e
if [ "$1" = mariadbd ] && [ "$(id -u)" = 0 ]; then
  chown -R mysql /var/lib/mysql
  exec su mysql -- "$0" "$@"
fi
if [ "$1" = mariadbd ] && [ ! -d /var/lib/mysql/mysql ]; then
  mariadb-install-db --auth-root-authentication-method=normal --force --skip-test-db
  mariadbd --skip-networking &
  until mariadb-admin ping > /dev/null 2>&1; do sleep 1; done
  database=${MARIADB_DATABASE:-shop}
  mariadb --execute "create database $database"
  [ -z "$MARIADB_USER" ] || mariadb --execute "grant all on $database.* to $MARIADB_USER identified by '$MARIADB_PASSWORD'"
  for file in /docker-entrypoint-initdb.d/*.sql; do
    if [ -f "$file" ]; then mariadb "$database" < "$file"; fi
  done
  mariadb-admin shutdown
  wait
fi
exec "$@"

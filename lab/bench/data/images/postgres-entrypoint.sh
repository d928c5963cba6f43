#!/bin/sh
# Like the official image, it imports only into an empty folder, and listens on TCP only afterwards.
set -e
if [ "$1" = postgres ] && [ "$(id -u)" = 0 ]; then
  chown -R postgres "$PGDATA"
  chmod 700 "$PGDATA"
  exec su postgres -- "$0" "$@"
fi
if [ "$1" = postgres ] && [ ! -s "$PGDATA/PG_VERSION" ]; then
  export PGUSER="${POSTGRES_USER:-postgres}"
  initdb --auth=trust --no-locale --encoding=UTF8 --no-instructions --username="$PGUSER"
  echo "listen_addresses = '*'" >> "$PGDATA/postgresql.conf"
  echo 'host all all all scram-sha-256' >> "$PGDATA/pg_hba.conf"
  # A backup can follow within seconds, and would have zeros in the place of lines that are not flushed.
  sync "$PGDATA/postgresql.conf" "$PGDATA/pg_hba.conf"
  pg_ctl --wait --options "-c listen_addresses=''" start
  database=${POSTGRES_DB:-$PGUSER}
  [ "$database" = postgres ] || psql --command "create database $database" postgres
  [ -z "$POSTGRES_PASSWORD" ] || psql --command "alter user $PGUSER password '$POSTGRES_PASSWORD'" postgres
  for file in /docker-entrypoint-initdb.d/*.sql; do
    if [ -f "$file" ]; then psql --set ON_ERROR_STOP=1 --file "$file" "$database"; fi
  done
  pg_ctl --wait --mode fast stop
fi
exec "$@"

#!/bin/sh -e
# Like the official image, it imports only into an empty folder, and listens on TCP only afterwards.
if [ "$1" = postgres ] && [ ! -s "$PGDATA/PG_VERSION" ]; then
  initdb --auth=trust --no-locale --no-instructions
  echo "listen_addresses = '*'" >> "$PGDATA/postgresql.conf"
  pg_ctl --wait --options "-c listen_addresses=''" start
  for file in /docker-entrypoint-initdb.d/*.sql; do
    if [ -f "$file" ]; then psql --set ON_ERROR_STOP=1 --file "$file"; fi
  done
  pg_ctl --wait --mode fast stop
fi
exec "$@"

#!/bin/sh
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"

programs=$(cd "$tree" && echo usr/lib/postgresql/*)
for name in postgres initdb pg_ctl pg_isready psql pg_dump pg_restore; do add_programs "$programs/bin/$name"; done
add_files "$programs/lib/plpgsql.so" "$programs/lib/dict_snowball.so" usr/share/postgresql usr/share/zoneinfo/Etc
add_files usr/share/zoneinfo/UTC
add_user postgres var/lib/postgresql var/lib/postgresql/data run/postgresql
add_entrypoint
write_archive

#!/bin/sh
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"

add_programs usr/bin/sqlite3
write_archive

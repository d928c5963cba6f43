#!/bin/sh
# shellcheck source=../../data/images/common.sh
. "$(dirname "$0")/../../data/images/common.sh"

add_programs usr/bin/redis-server usr/bin/redis-cli usr/bin/webdis
add_user redis data
add_entrypoint
write_archive

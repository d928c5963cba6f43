#!/bin/sh
# shellcheck source=../../data/images/common.sh
. "$(dirname "$0")/../../data/images/common.sh"

# Stands for the official image after `pip install`, because a build in the lab reaches no package index.
cd "$tree"
find usr/lib/python3* -type d -name locale -path '*/contrib/*' -prune -exec rm -r {} +
find usr/lib/python3* -type l -delete
add_files usr/lib/python3 usr/lib/python3.11 usr/share/zoneinfo/UTC usr/share/zoneinfo/*.zi usr/share/zoneinfo/*.tab
add_programs usr/bin/python3 usr/lib/python3.11/lib-dynload/_ssl*.so usr/lib/python3.11/lib-dynload/_ctypes.*.so
add_programs usr/lib/python3.11/lib-dynload/_bz2*.so usr/lib/python3/dist-packages/psycopg2/*.so
ln -s python3 "$image/bin/python"
add_user app home/app
chroot "$image" /usr/bin/python3 -m compileall -qq /usr/lib || true
write_archive

#!/bin/sh
# shellcheck source=../../data/images/common.sh
. "$(dirname "$0")/../../data/images/common.sh"

add_programs usr/bin/node
add_files usr/share/nodejs
mkdir -p "$image/usr/src/node-red"
npm install --prefix "$image/usr/src/node-red" --ignore-scripts --omit=optional --no-audit --no-fund \
  node-red@4.0.9 pg@8 ioredis@5 bullmq@5
echo 'node:x:1000:1000::/usr/src/node-red:/bin/sh' >> "$image/etc/passwd"
install -d -o 1000 -g 1000 "$image/data"
write_archive

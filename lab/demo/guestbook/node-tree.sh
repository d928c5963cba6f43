#!/bin/sh
# Fills the folder $1 with the files of a small Node.js image. $2: the program node. $3: an archive with bin/busybox.
# $4: a project. The image's npm has its packages in the cache, because builds in the lab reach no registry.
set -eu
tree=$1 node=$2 archive=$3 project=$4

cd "$tree"
mkdir -p etc root usr/bin usr/local/bin work
tar -x -f "$archive" ./bin/busybox
for applet in sh wget; do ln -s busybox "bin/$applet"; done
ln -s /bin/busybox usr/bin/env
printf 'root:x:0:0::/root:/bin/sh\nnode:x:1000:1000::/:/bin/sh\n' > etc/passwd
cp "$node" usr/local/bin/node
ldd "$node" | grep -o '/[^ ]*' | xargs cp --parents --dereference --target-directory .

npm install --global --prefix "$tree/usr/local" --prefer-offline --no-audit --no-fund npm@11.6.2
cp "$project/package.json" "$project/package-lock.json" work
(cd work && npm ci --cache "$tree/root/.npm" --no-audit --no-fund --no-update-notifier)
rm -r work
# The cache knows its entries by their address.
printf 'offline=true\nregistry=%s\n' "$(npm config get registry)" > root/.npmrc

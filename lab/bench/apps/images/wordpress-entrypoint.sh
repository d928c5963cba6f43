#!/bin/sh
# Like the official image, it unpacks WordPress into a folder that lacks it, and spares only themes and plugins there.
set -e
if [ "$1" = apache2-foreground ]; then
  if [ ! -e index.php ] && [ ! -e wp-includes/version.php ]; then
    for folder in wp-content/*/*; do [ ! -d "$folder" ] || echo "./$folder"; done > /tmp/spared
    gtar -c -X /tmp/spared -C /usr/src/wordpress -f - . | gtar -x -f -
  fi
  rm -f /run/apache2.pid
  set -- apache2 -DFOREGROUND
fi
exec "$@"

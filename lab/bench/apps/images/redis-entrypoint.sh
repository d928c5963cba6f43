#!/bin/sh
# Like the official image, it gives all files of its folder to its user, and fails if it can't.
set -e
case $1 in -* | *.conf) set -- redis-server "$@" ;; esac
if [ "$1" = redis-server ] && [ "$(id -u)" = 0 ]; then
  find . ! -user redis -exec chown redis {} +
  exec su redis -- "$0" "$@"
fi
# The official build has no protected mode.
[ "$1" != redis-server ] || set -- "$@" --protected-mode no
exec "$@"

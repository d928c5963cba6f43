#!/bin/sh
# RabbitMQ itself names its folder after the host: /var/lib/rabbitmq/mnesia/rabbit@<host>.
set -e
if [ "$1" = rabbitmq-server ] && [ "$(id -u)" = 0 ]; then
  chown -R rabbitmq /var/lib/rabbitmq
  exec su rabbitmq -- "$0" "$@"
fi
export PATH="/usr/lib/rabbitmq/server/sbin:$PATH" RABBITMQ_LOGS=- LANG=C.UTF-8
exec "$@"

#!/bin/sh -e
# RabbitMQ itself names its folder after the host: /var/lib/rabbitmq/mnesia/rabbit@<host>.
export PATH="/usr/lib/rabbitmq/server/sbin:$PATH" RABBITMQ_LOGS=- LANG=C.UTF-8
exec "$@"

#!/bin/sh
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"

add_files usr/lib/erlang usr/lib/rabbitmq/lib
erts=$(cd "$tree" && echo usr/lib/erlang/erts-*)
crypto=$(cd "$tree" && echo usr/lib/erlang/lib/crypto-*)
add_programs "$erts/bin/beam.smp" "$erts/bin/epmd" "$crypto/priv/lib/crypto.so"
add_programs usr/bin/amqp-declare-queue usr/bin/amqp-publish usr/bin/amqp-get
ln -s /usr/lib/erlang/bin/erl "$image/bin"
mv "$image"/usr/lib/rabbitmq/lib/rabbitmq_server-* "$image/usr/lib/rabbitmq/server"
add_user rabbitmq var/lib/rabbitmq var/log/rabbitmq etc/rabbitmq
add_entrypoint
write_archive

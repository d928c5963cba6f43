#!/bin/sh
# Writes the files of a small PostgreSQL image into the archive $2. $1: a tree with Debian's unpacked packages.
set -eu
tree=$1 archive=$2
programs=$(cd "$tree" && echo usr/lib/postgresql/*)
version=${programs##*/}

mkdir -p "$tree/small/bin" "$tree/small/etc" "$tree/small/run/postgresql" "$tree/small/var/lib/postgresql/data"
cp "$tree/bin/busybox" "$tree/small/bin"
ln -s "/$programs/bin/pg_isready" "$tree/small/bin"
ln -s ../run "$tree/small/var/run"
for applet in sh cat ls sleep; do ln -s busybox "$tree/small/bin/$applet"; done
printf 'root:x:0:0::/:/bin/sh\npostgres:x:999:999::/var/lib/postgresql:/bin/sh\n' > "$tree/small/etc/passwd"
chown 999:999 "$tree/small/run/postgresql" "$tree/small/var/lib/postgresql/data"
# Like the official image, it makes a new database without a word if its volume is empty.
cat > "$tree/small/bin/start" << END
#!/bin/sh -e
export PGDATA=/var/lib/postgresql/data
if [ ! -s \$PGDATA/PG_VERSION ]; then
  /$programs/bin/initdb --auth=trust --no-locale --no-instructions
  if [ -n "\${POSTGRES_PASSWORD:-}" ]; then
    echo "alter role postgres password '\$POSTGRES_PASSWORD'" | /$programs/bin/postgres --single postgres
    echo "listen_addresses = '*'" >> \$PGDATA/postgresql.conf
    echo "host all all all \${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}" >> \$PGDATA/pg_hba.conf
    # A test can cut the power within seconds.
    /$programs/bin/initdb --sync-only
  fi
fi
exec /$programs/bin/postgres
END
chmod +x "$tree/small/bin/start"

loader=$(cd "$tree" && ls lib*/ld-linux-*)
libraries=$(for program in postgres initdb pg_isready; do
  chroot "$tree" "/$loader" --list "/$programs/bin/$program"
done | sed -n 's|.* => /\([^ ]*\) .*|\1|p' | sort -u)
# Inside the tree, because some links are absolute.
# shellcheck disable=SC2086
chroot "$tree" /bin/busybox tar -c -h "$loader" $libraries "$programs/bin/postgres" "$programs/bin/initdb" \
  "$programs/bin/pg_isready" \
  "$programs/lib/plpgsql.so" "$programs/lib/dict_snowball.so" "usr/share/postgresql/$version" usr/share/zoneinfo/Etc |
  tar -x -C "$tree/small"
tar -c --numeric-owner -f "$archive" -C "$tree/small" .

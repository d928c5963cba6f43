#!/bin/sh
# shellcheck source=../../data/images/common.sh
. "$(dirname "$0")/../../data/images/common.sh"

# Has Laravel on PHP's include path, because a build in the lab can't reach Packagist.
cd "$tree"
cp usr/bin/php8.2 usr/bin/php
cp usr/sbin/php-fpm8.2 usr/sbin/php-fpm
add_programs usr/bin/php usr/sbin/php-fpm
chroot "$tree" /bin/busybox find /usr/share/php -type l ! -exec /bin/busybox test -e {} \; -exec /bin/busybox rm {} +
add_files usr/bin/composer usr/share/php usr/share/zoneinfo/UTC usr/share/zoneinfo/tzdata.zi
ln -s /usr/bin/composer "$image/bin"
# Composer refuses to start without certificates, even if it has nothing to download.
mkdir -p "$image/etc/ssl/certs"
cat usr/share/ca-certificates/mozilla/*.crt > "$image/etc/ssl/certs/ca-certificates.crt"

mkdir -p "$image/etc/php/8.2/cli" "$image/etc/php/8.2/fpm"
ln -s ../cli/php.ini "$image/etc/php/8.2/fpm"
for name in ctype fileinfo iconv intl mbstring mysqlnd pdo phar posix tokenizer; do
  add_programs usr/lib/php/2*/"$name.so"
  echo "extension=$name" >> "$image/etc/php/8.2/cli/php.ini"
done
add_programs usr/lib/php/2*/pdo_mysql.so
cat > "$image/bin/docker-php-ext-install" << 'END'
#!/bin/sh
# Debian has compiled the extensions already, and pcntl is a part of its PHP.
for name; do [ "$name" = pcntl ] || echo "extension=$name" >> /etc/php/8.2/cli/php.ini; done
END
chmod +x "$image/bin/docker-php-ext-install"

cat > "$image/etc/php/8.2/fpm/php-fpm.conf" << 'END'
[global]
error_log = /proc/self/fd/2
daemonize = no
[www]
user = www-data
group = www-data
listen = 9000
clear_env = no
catch_workers_output = yes
pm = static
pm.max_children = 5
END
add_user www-data var/www/html
echo 'www-data:x:999:' > "$image/etc/group"
write_archive

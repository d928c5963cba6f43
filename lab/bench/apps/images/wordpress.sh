#!/bin/sh
# shellcheck source=../../data/images/common.sh
. "$(dirname "$0")/../../data/images/common.sh"

cd "$tree"
modules='mpm_prefork authz_core dir mime'
extensions='mysqlnd mysqli xml ctype'
cp bin/tar usr/bin/gtar
add_programs usr/bin/gtar usr/sbin/apache2 usr/lib/apache2/modules/libphp8.2.so
mkdir -p "$image/etc/apache2" "$image/etc/php/8.2/apache2" "$image/usr/src"
for name in $modules; do
  add_programs "usr/lib/apache2/modules/mod_$name.so"
  echo "LoadModule ${name}_module /bin/mod_$name.so" >> "$image/etc/apache2/apache2.conf"
done
for name in $extensions; do
  add_programs usr/lib/php/2*/"$name.so"
  echo "extension=$name" >> "$image/etc/php/8.2/apache2/php.ini"
done
add_files lib/*/libgcc_s.so.1 etc/mime.types usr/share/zoneinfo/UTC usr/share/zoneinfo/tzdata.zi
cat >> "$image/etc/apache2/apache2.conf" << 'END'
LoadModule php_module /bin/libphp8.2.so
ServerName localhost
Listen 80
User www-data
Group www-data
PidFile /run/apache2.pid
ErrorLog /dev/stderr
TypesConfig /etc/mime.types
DocumentRoot /var/www/html
DirectoryIndex index.php
AddHandler application/x-httpd-php .php
END

# Debian links to other packages, and has its own settings.
chroot "$tree" /bin/busybox find /usr/share/wordpress -type l ! -exec /bin/busybox test -e {} \; \
  -exec /bin/busybox rm {} +
add_files usr/share/wordpress
mv "$image/usr/share/wordpress" "$image/usr/src"
rm -f "$image/usr/src/wordpress/.htaccess"
cat > "$image/usr/src/wordpress/wp-config.php" << 'END'
<?php
foreach (['HOST', 'USER', 'PASSWORD', 'NAME'] as $name) define("DB_$name", getenv("WORDPRESS_DB_$name"));
$table_prefix = 'wp_';
eval(getenv('WORDPRESS_CONFIG_EXTRA') ?: '');
defined('ABSPATH') || define('ABSPATH', __DIR__ . '/');
require_once ABSPATH . 'wp-settings.php';
END
chown -R 999:999 "$image/usr/src/wordpress"
add_user www-data var/www/html
echo 'www-data:x:999:' > "$image/etc/group"
add_entrypoint
write_archive

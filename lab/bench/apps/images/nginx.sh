#!/bin/sh
# shellcheck source=../../data/images/common.sh
. "$(dirname "$0")/../../data/images/common.sh"

add_programs usr/sbin/nginx
add_files etc/nginx/mime.types etc/nginx/fastcgi_params
add_user nginx var/lib/nginx var/log/nginx usr/share/nginx/html
echo 'nginx:x:999:' > "$image/etc/group"
mkdir -p "$image/etc/nginx/conf.d"
cat > "$image/etc/nginx/nginx.conf" << END
user nginx;
error_log stderr;
events {}
http {
  include mime.types;
  access_log off;
  include /etc/nginx/conf.d/*.conf;
}
END
write_archive

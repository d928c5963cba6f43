#!/bin/sh
# shellcheck source=../../data/images/common.sh
. "$(dirname "$0")/../../data/images/common.sh"

# Stands for the official image after `bundle install`, because a build in the lab can't reach RubyGems.
cd "$tree"
set -- usr/lib/ruby usr/lib/*/ruby usr/lib/*/rubygems-integration usr/share/rubygems-integration
chroot "$tree" /bin/busybox find "$@" -type l ! -exec /bin/busybox test -e {} \; -exec /bin/busybox rm {} +
add_files "$@" usr/share/zoneinfo/UTC usr/share/zoneinfo/Etc usr/share/zoneinfo/*.tab
add_programs usr/bin/ruby usr/bin/curl
for name in nokogiri openssl pg_ext psych zlib; do add_programs "$(find "$@" -name "$name.so" -print -quit)"; done
add_user rails home/rails
write_archive

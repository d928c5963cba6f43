# shellcheck shell=sh
# The steps that the scripts of all images share. $1: a tree with Debian's unpacked packages. $2: the archive to write.
set -eu
tree=$1 archive=$2
image=$tree/small
loader=$(cd "$tree" && ls lib*/ld-linux-*)

mkdir -p "$image/bin" "$image/etc" "$image/run" "$image/var"
mkdir -m 1777 "$image/tmp"
ln -s ../run "$image/var/run"
cp "$tree/bin/busybox" "$image/bin"
chroot "$image" /bin/busybox --install -s /bin
echo 'root:x:0:0::/:/bin/sh' > "$image/etc/passwd"

# Copies paths of the tree into the image. It runs inside the tree, because some links are absolute.
add_files() {
  chroot "$tree" /bin/busybox tar -c -h -f /added.tar "$@"
  tar -x -f "$tree/added.tar" -C "$image"
}

# Copies programs with their libraries, and puts them on the PATH.
add_programs() {
  for program; do
    libraries=$(chroot "$tree" "/$loader" --list "/$program" | sed -n 's|.* => /\([^ ]*\) .*|\1|p')
    # shellcheck disable=SC2086
    add_files "$loader" $libraries "$program"
    ln -s "/$program" "$image/bin"
  done
}

# Adds the user 999 with the name $1, who owns the other arguments. The first folder is the home.
add_user() {
  echo "$1:x:999:999::/$2:/bin/sh" >> "$image/etc/passwd"
  shift
  for folder; do install -d -o 999 -g 999 "$image/$folder"; done
}

add_entrypoint() {
  install -m 755 "${0%.sh}-entrypoint.sh" "$image/bin/docker-entrypoint.sh"
}

write_archive() {
  tar -c --numeric-owner -f "$archive" -C "$image" .
}

#!/bin/bash
# Turns unpacked Debian packages into a guest's kernel, initrd and root disk. It runs no program of the guest, so it
# works for any processor.
# Usage: build-image.sh <unpacked packages> <new folder>
set -eu
files=$(dirname "$0")/files target=$2 root=$2/root
units=etc/systemd/system
mkdir "$target"
cp -al "$1" "$root"
cd "$root"

# Does what the packages' own scripts would do.
configure_packages() {
  for one in bin sbin lib lib64; do
    [[ -e $one && ! -L $one ]] || continue
    mkdir -p usr/$one
    cp -alf $one/. usr/$one/
    rm -r $one
    ln -s usr/$one $one
  done
  rm -rf var/run var/cache/apt var/lib/apt usr/lib/*/lib{LLVM,z3}* usr/lib/systemd/system-generators/*
  ln -s ../run var/run
  cat usr/share/base-passwd/passwd.master - <<< postgres:x:900:900::/:/bin/sh > etc/passwd
  cat usr/share/base-passwd/group.master - <<< $'postgres:x:900:\ndocker:x:901:' > etc/group
  ln -sf mawk usr/bin/awk
  for one in ip{,6}tables{,-save,-restore}; do ln -sf xtables-nft-multi "usr/sbin/$one"; done
  /usr/bin/python3 -m compileall -q -s "$root" -p / "$root/usr/lib/python3.11"
}

write_kernel() {
  local tree=$target/first version modules module
  dpkg --fsys-tarfile linux-image-*.deb | tar -x --keep-directory-symlink
  version=$(ls usr/lib/modules)
  depmod -b "$root" "$version"
  mv "boot/vmlinuz-$version" "$target/kernel"
  mkdir -p "$tree"/{dev,new}
  cp usr/bin/busybox "$tree"
  modules=$(modprobe -d "$root" -S "$version" -a --show-depends virtio_{pci,blk,net} crc32c_generic ext4 |
    awk '$1 == "insmod" && !seen[$2]++ { print $2 }')
  {
    echo '#!/busybox sh'
    for module in $modules; do
      cp "$module" "$tree"
      echo "/busybox insmod /${module##*/}"
    done
    echo '/busybox mount -t devtmpfs dev /dev; /busybox mount -t ext4 /dev/vda /new'
    echo 'exec /busybox switch_root /new /sbin/init'
  } > "$tree/init"
  chmod +x "$tree/init"
  (cd "$tree" && find . | cpio --quiet -o -H newc) > "$target/initrd"
}

# Hashing a large image takes minutes in a guest. So the only image is nearly empty, and containers mount /usr.
write_container_image() {
  local tree=$target/container
  mkdir -p "$tree"/{usr,etc,tmp}
  chmod 1777 "$tree/tmp"
  cp etc/{passwd,group} "$tree/etc"
  for one in bin lib lib64; do ln -s usr/$one "$tree/$one"; done
  tar -C "$tree" -cf opt/guest/container.tar .
}

imitate_ec2() {
  mkdir -p opt/guest usr/local/bin $units/multi-user.target.wants
  cp "$files"/* opt/guest
  rm -f etc/{resolv.conf,hosts,hostname,machine-id}
  echo 'nameserver 127.0.0.1' > etc/resolv.conf
  echo '127.0.0.1 localhost guest' > etc/hosts
  echo guest > etc/hostname
  printf '%032d\n' 1 > etc/machine-id
  cat > etc/udev/rules.d/70-ebs.rules << 'RULE'
KERNEL=="vd?", ATTR{queue/scheduler}="none", SYMLINK+="disk/by-id/nvme-Amazon_Elastic_Block_Store_$attr{serial}"
RULE
  # With an agent, the boot script downloads nothing.
  ln -s true usr/bin/amazon-ssm-agent
  # Amazon Linux 2023 has /tmp in memory, too.
  for one in "$files"/*.service usr/share/systemd/tmp.mount; do
    cp "$one" $units
    ln -s "../${one##*/}" $units/multi-user.target.wants/
  done
  for one in getty.target {modprobe@,ldconfig,systemd-{binfmt,logind,update-utmp,firstboot,hwdb-update}}.service; do
    ln -s /dev/null "$units/$one"
  done
}

configure_packages
write_kernel
imitate_ec2
write_container_image
mke2fs -q -t ext4 -m 0 -d "$root" "$target/disk" 4G
rm -rf "${target:?}"/{root,first,container}

#!/bin/bash
# Runs as process 1 of a machine. Builds the machine's file system in its own namespaces, then becomes its systemd.
# All mounts are in the machine's mount namespace only, so they disappear with its last process.
#
# Environment:
#   MACHINE   the machine's directory on the host: upper, work and root of its overlay, and layers
#   LOWER     lowerdir of the overlay
#   HOST_NAME the host name, until user data sets another one
#   CGROUPS   cgroup directories of this machine on the host, space-separated
#   MOUNTS    cgroup mounts of the machine: `<name>=<options>` for each of version 1, or `unified` for version 2
#   DEVICES   volumes attached at boot, each as `<device name>:<major>:<minor>:<volume serial>`
#   EC2_UUID  content of /sys/hypervisor/uuid, which tells software that it runs on EC2
set -euo pipefail
export PATH=/usr/sbin:/usr/bin:/sbin:/bin

if [[ ${1:-} != inside ]]; then
  # 0 means the process that writes it, in any process namespace.
  for cgroup in $CGROUPS; do echo 0 >"$cgroup/cgroup.procs"; done
  # The cgroup entered above becomes the root of the new namespace. On the host's tree, a second systemd would kill the
  # host's processes, because its groups have the same names.
  exec unshare --cgroup -- /bin/bash "$0" inside
fi

root=$MACHINE/root
hostname "$HOST_NAME"
mount --make-rprivate /
# volatile skips the write-back at each fsync. That only protects against a crash of the host, and the lab does not
# survive one.
rm -rf "$MACHINE/work/work/incompat"
mount -t overlay overlay -o "lowerdir=$LOWER,upperdir=$MACHINE/upper,workdir=$MACHINE/work,volatile" "$root"
mount -t proc -o nosuid,nodev,noexec proc "$root/proc"
# The kernel reports the host's boot id. A machine needs its own, and a new one at each boot.
cat /proc/sys/kernel/random/uuid >"$MACHINE/boot-id"
mount --bind -o ro "$MACHINE/boot-id" "$root/proc/sys/kernel/random/boot_id"
# The kernel also reports the host's memory. memory.ts writes this file from the machine's cgroup.
if [[ -e $MACHINE/meminfo ]]; then mount --bind -o ro "$MACHINE/meminfo" "$root/proc/meminfo"; fi
# A machine's monitor asks for a kill here, and the kernel would choose among all processes of the host.
if [[ -e $root/proc/sysrq-trigger ]]; then mount --bind /dev/null "$root/proc/sysrq-trigger"; fi

# sysfs takes no new files. So /sys is a tmpfs with sysfs's directories bound into it, and with /sys/hypervisor.
mount -t tmpfs -o mode=755,size=1m sys "$root/sys"
mkdir "$root/sys/.kernel"
mount -t sysfs -o nosuid,nodev,noexec sysfs "$root/sys/.kernel"
for directory in "$root"/sys/.kernel/*/; do
  name=$(basename "$directory")
  [[ $name != hypervisor ]] || continue
  mkdir -p "$root/sys/$name"
  mount --bind "$directory" "$root/sys/$name"
done
umount "$root/sys/.kernel"
rmdir "$root/sys/.kernel"
mkdir -p "$root/sys/hypervisor"
echo "$EC2_UUID" >"$root/sys/hypervisor/uuid"

if [[ $MOUNTS == unified ]]; then
  mount -t cgroup2 -o nosuid,nodev,noexec cgroup2 "$root/sys/fs/cgroup"
else
  mount -t tmpfs -o mode=755,size=1m cgroup "$root/sys/fs/cgroup"
  for entry in $MOUNTS; do
    mkdir "$root/sys/fs/cgroup/${entry%%=*}"
    mount -t cgroup -o "nosuid,nodev,noexec,${entry#*=}" cgroup "$root/sys/fs/cgroup/${entry%%=*}"
  done
fi

mount -t tmpfs -o mode=755,size=1m,nosuid dev "$root/dev"
mkdir -p "$root"/dev/{pts,shm,mqueue,disk/by-id,net}
mount -t devpts -o newinstance,ptmxmode=0666,mode=0620,gid=5,nosuid,noexec devpts "$root/dev/pts"
mount -t tmpfs -o mode=1777,nosuid,nodev shm "$root/dev/shm"
while read -r name major minor; do
  mknod -m 666 "$root/dev/$name" c "$major" "$minor"
done <<'NODES'
null 1 3
zero 1 5
full 1 7
random 1 8
urandom 1 9
tty 5 0
net/tun 10 200
fuse 10 229
NODES
# The console is a pipe that serial-console.ts reads, because the kernel's console belongs to the host.
touch "$root/dev/console"
mount --bind "$MACHINE/console" "$root/dev/console"
ln -s pts/ptmx "$root/dev/ptmx"
ln -s /proc/self/fd "$root/dev/fd"
ln -s fd/0 "$root/dev/stdin"
ln -s fd/1 "$root/dev/stdout"
ln -s fd/2 "$root/dev/stderr"
for device in $DEVICES; do
  IFS=: read -r name major minor serial <<<"$device"
  mknod -m 660 "$root/dev/$name" b "$major" "$minor"
  ln -s "../../$name" "$root/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_$serial"
done

mount -t tmpfs -o mode=755,nosuid,nodev run "$root/run"
mount -t tmpfs -o mode=1777,nosuid,nodev tmp "$root/tmp"

# No overlay can write to another one, so Docker would fall back to its driver vfs. Its layers lie beside the root disk
# instead, unless it has a volume. Docker unmounts their folder when it stops, so each start mounts it.
for folder in lab-overlay2 containerd/io.containerd.snapshotter.v1.overlayfs; do
  mkdir -p "$MACHINE/layers/$folder" "$root/var/lib/$folder"
  mount --bind "$MACHINE/layers/$folder" "$root/var/lib/$folder"
done
mkdir -p "$root/usr/local/lib/systemd/system/docker.service.d"
cat >"$root/usr/local/lib/systemd/system/docker.service.d/lab-layers.conf" <<'UNIT'
[Service]
ExecStartPre=/bin/sh -c 'mountpoint -q /var/lib/docker || mountpoint -q /var/lib/docker/overlay2 || \
  mount --mkdir --bind --make-private /var/lib/lab-overlay2 /var/lib/docker/overlay2'
UNIT

cd "$root"
# Mounts the new root over the old one, which is then unmounted (pivot_root(2), "pivot_root(".", ".")").
pivot_root . .
umount --lazy .
cd /
# Outside of containers, systemd makes mounts shared. Docker needs that: otherwise the engine binds its directory onto
# itself.
mount --make-rshared /
exec env -i container=everswarm-lab PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
  chroot . /lib/systemd/systemd --system

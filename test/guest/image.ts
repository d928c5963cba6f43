import { createHash } from 'node:crypto';
import { globSync, readFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import {
  bootstrapArguments,
  hostAptOptions,
  hostAptSources,
  runMmdebstrap,
} from '../../lab/machines/image/bootstrap.ts';
import { ensureTree, removeAbandoned, removeUnused } from '../../lab/machines/image/tree-cache.ts';
import { DEFAULT_CACHE_DIRECTORY } from '../../lab/machines/real/fleet.ts';
import { run } from '../../lab/machines/real/run.ts';

export type Architecture = 'amd64' | 'arm64';

const SYSTEM = `base-files base-passwd bash busybox-static coreutils curl dash dbus e2fsprogs findutils grep gzip hostname
  iproute2 iptables kmod libc-bin mawk mount openssl procps python3 sed systemd systemd-sysv tar udev util-linux`;

/** The x86 guest is a computer that runs the lab, and the ARM guest is a machine of a cluster. */
const PACKAGES: Readonly<Record<Architecture, string>> = {
  amd64: `${SYSTEM} debian-archive-keyring haproxy libatomic1 libstdc++6 mmdebstrap`,
  arm64: `${SYSTEM} docker-cli docker.io nodejs postgresql-15`,
};

const BUILD = join(import.meta.dirname, 'build-image.sh');

const hash = (text: string) => createHash('sha256').update(text).digest('hex').slice(0, 16);

async function unpackDebian(architecture: Architecture, target: string): Promise<void> {
  const kernel = `$(apt-cache depends linux-image-cloud-${architecture} | awk '/Depends: linux-image/ { print $2 }')`;
  const [sources, aptOptions] = [await hostAptSources(), await hostAptOptions()];
  const packages = PACKAGES[architecture].split(/\s+/);
  await runMmdebstrap([
    `--architectures=${architecture}`,
    `--extract-hook=export APT_CONFIG=$MMDEBSTRAP_APT_CONFIG; cd "$1"; apt-get -qq download ${kernel}`,
    ...bootstrapArguments({ docker: 'recent', variant: 'extract', packages, target, sources, aptOptions }),
  ]);
}

/** Returns a folder with the `kernel`, `initrd` and root `disk` of Debian 12. The first call builds them. */
export async function ensureGuestImage(architecture: Architecture): Promise<string> {
  const cache = join(DEFAULT_CACHE_DIRECTORY, 'guests', architecture);
  await mkdir(cache, { recursive: true });
  await removeAbandoned(cache);
  const unpacked = join(cache, `debian-${hash(PACKAGES[architecture])}`);
  const files = [BUILD, ...globSync(join(import.meta.dirname, 'files/*.*')).sort()];
  const image = join(cache, `guest-${hash(unpacked + files.map((file) => readFileSync(file, 'utf8')).join())}`);
  await ensureTree(unpacked, (target) => unpackDebian(architecture, target));
  await ensureTree(image, async (target) => void (await run('bash', [BUILD, unpacked, target])));
  await removeUnused(cache, new Set());
  return image;
}

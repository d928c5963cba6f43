// @ts-check
import { existsSync, readFileSync } from 'node:fs';
import { hasJava, hasPrograms } from './programs.mjs';

/**
 * @typedef {'lab' | 'machines' | 'tests' | 'checks' | 'browser' | 'pictures' | 'guests' | 'windows'} Purpose
 * `machines` are the lab's real machines, `checks` the linter and the type check, and `guests` the tests in QEMU.
 *
 * @typedef {object} HostPackage
 * @property {string} name in Debian and Ubuntu
 * @property {string[]} [alternatives] for releases that have no package of that name
 * @property {() => boolean} isThere
 * @property {string} why
 * @property {boolean} [startsService] whether the installation starts a service of this name, which nothing here uses
 */

const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg';

/** @type {(name: string, why: string, programs?: string[]) => HostPackage} */
const withPrograms = (name, why, programs = [name]) => ({ name, why, isThere: () => hasPrograms(...programs) });

/** @type {Record<Purpose, HostPackage[]>} */
const PACKAGES = {
  lab: [
    {
      name: 'openjdk-17-jre-headless',
      alternatives: ['default-jre-headless'],
      why: 'DynamoDB Local runs on Java 17 or newer',
      isThere: hasJava,
    },
  ],
  machines: [
    withPrograms('mmdebstrap', "creates the image of the lab's machines"),
    {
      name: 'debian-archive-keyring',
      why: "with the keys of Debian 12, verifies that image's packages",
      isThere: () => existsSync(KEYRING) && readFileSync(KEYRING).includes('(12/bookworm)'),
    },
    withPrograms('iproute2', "creates the machines' network", ['ip']),
    withPrograms('util-linux', 'starts and enters machines', ['unshare', 'nsenter', 'fsfreeze']),
    withPrograms('mount', "mounts the machines' disks", ['mount', 'losetup']),
    withPrograms('kmod', "loads the kernel's modules for Docker's networks", ['modprobe']),
    withPrograms('openssl', "creates the certificate of the lab's registry"),
    withPrograms('python3', "cuts a machine's power"),
    withPrograms('e2fsprogs', 'creates file systems', ['mkfs.ext4']),
    { ...withPrograms('haproxy', "carries the load balancers' requests"), startsService: true },
  ],
  tests: [
    withPrograms('openssl', "the machines' scripts encrypt with it"),
    withPrograms('python3', "the machines' scripts run on it"),
    withPrograms('procps', 'lists the processes of a lab', ['ps']),
    withPrograms('shellcheck', "checks the machines' scripts"),
  ],
  browser: [withPrograms('chromium', 'tests the dashboard in a browser')],
  pictures: [withPrograms('webp', "compresses the manual's pictures", ['cwebp'])],
  checks: [withPrograms('flake8', 'lints Python'), withPrograms('mypy', 'checks the types of Python')],
  windows: [withPrograms('wine', 'runs Node.js for Windows')],
  guests: [
    withPrograms('qemu-system-x86', "boots a distribution's kernel", ['qemu-system-x86_64']),
    withPrograms('qemu-system-arm', 'boots it on ARM', ['qemu-system-aarch64']),
    withPrograms('qemu-utils', "creates a guest's disks", ['qemu-img']),
    withPrograms('cpio', "packs a guest's first file system"),
    withPrograms('curl', 'sends commands to a guest'),
  ],
};

/** @param {Purpose[]} purposes */
export function findMissingPackages(...purposes) {
  const byName = new Map(purposes.flatMap((purpose) => PACKAGES[purpose]).map((one) => [one.name, one]));
  return [...byName.values()].filter(({ isThere }) => !isThere());
}

/** @param {HostPackage[]} packages */
export function describePackages(packages) {
  return packages.map(({ name, why }) => `${name} (${why})`).join(', ');
}

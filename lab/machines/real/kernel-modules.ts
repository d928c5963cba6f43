/** Docker loads the modules that it needs, but a machine of the lab has none to load. So its host loads them. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { NETNS_DIRECTORY } from './names.ts';
import { listNamespaces } from './network.ts';
import { attempt, run } from './run.ts';

const BRIDGE_SETTINGS = '/proc/sys/net/bridge';

const succeeds = (program: string, ...words: readonly string[]) => spawnSync(program, words).status === 0;
const canLoad = (module: string) => succeeds('modprobe', '--dry-run', module);
const canAddLink = (type: string) => succeeds('unshare', '--net', 'ip', 'link', 'add', 'type', ...type.split(' '));

/** How to tell that the kernel has a feature. It loads all of these by itself when they are used, except the first. */
const NEEDED: Readonly<Record<string, () => boolean>> = {
  br_netfilter: () => existsSync(BRIDGE_SETTINGS),
  overlay: () => readFileSync('/proc/filesystems', 'utf8').includes('overlay'),
  veth: () => canAddLink('veth'),
  vxlan: () => canAddLink('vxlan id 1 dstport 4789'),
};

export function findMissingModules(): readonly string[] {
  return Object.entries(NEEDED).flatMap(([module, isThere]) => (canLoad(module) || isThere() ? [] : [module]));
}

/** IPVS is optional, because the machines have a stand-in for it. @throws CommandError */
export async function loadModules(progress: (line: string) => void): Promise<void> {
  if (!existsSync('/proc/net/ip_vs') && canLoad('ip_vs')) {
    progress('loading the kernel module ip_vs, for published ports');
    await attempt('modprobe', ['ip_vs']);
  }
  if (existsSync(BRIDGE_SETTINGS)) return;
  progress("loading the kernel module br_netfilter, and turning it off for this computer's own bridges");
  const others = await listNetworks();
  // The module sends the packets of every bridge through the firewall, which could cut off virtual machines.
  const turnOff = `for setting in ${BRIDGE_SETTINGS}/bridge-nf-call-*; do echo 0 > "$setting"; done`;
  await run('sh', ['-ec', `modprobe br_netfilter; ${turnOff}`]);
  // A namespace may have ended meanwhile.
  for (const path of others) await attempt('nsenter', [`--net=${path}`, 'sh', '-c', turnOff]);
}

/** The paths of the network namespaces that have a process or a name. Each has its own settings for bridges. */
async function listNetworks(): Promise<readonly string[]> {
  const { stdout } = await attempt('lsns', ['--type=net', '--noheadings', '--output=PATH']);
  const named = (await listNamespaces()).map((name) => join(NETNS_DIRECTORY, name));
  return [...(stdout.match(/\S+/g) ?? []), ...named];
}

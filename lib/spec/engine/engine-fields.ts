import * as z from 'zod';
import { allowed, oneOf, patternSchema, wholeNumberSchema } from '../read/fields.ts';
import type { SpecPath, SpecProblems } from '../read/problems.ts';
import { readFields } from '../read/read-fields.ts';
import { parseAddress } from '../settings/cidr.ts';

/**
 * A group's settings for `daemon.json`, in Docker's own form. A single unknown key keeps the engine from starting, so
 * only keys that Docker 20.10 to 29 know are allowed. Source: `Config` in moby's daemon/config.
 */
export type EngineSettings = Readonly<z.output<typeof SETTINGS>>;

const flag = z.boolean(allowed('true or false'));
const list = (pattern: RegExp, what: string) =>
  z.array(patternSchema(pattern, `only ${what}`), allowed(`a list of ${what}`)).max(50, allowed('at most 50 entries'));
const map = <T extends z.ZodType>(values: T, what: string) =>
  z.record(patternSchema(/^[\w.-]{1,100}$/, what), values, allowed(what));

const RUNTIMES = 'a mapping from names to `{ path: program, runtimeArgs: [arguments] }`';
const ULIMITS = 'a mapping from names to limits, e.g. `{ nofile: { Name: nofile, Soft: 65536, Hard: 65536 } }`';
const LOG_OPTIONS = 'a mapping from option names to text; put numbers, true and false in quotes';
const word = (what: string) => patternSchema(/^[^\p{Cc}]{1,1000}$/u, what);

const ADDRESS_POOLS = '`[{ base: 172.20.0.0/16, size: 24 }]`';
const PROXIES = '`{ http-proxy: URL, https-proxy: URL, no-proxy: hosts }`';
// A proxy URL may have no quotes, because systemd passes it on, and no password, because that would end up in the
// CloudFormation template.
const proxy = patternSchema(
  /^https?:\/\/[^\s"'\\@]{1,500}$/,
  'a URL without a password, e.g. http://proxy.example.com:3128',
);

export const ENGINE_FIELDS = {
  bip: patternSchema(/^[\d.]+\/\d+$/, 'the address of the bridge with its prefix, e.g. 172.26.0.1/16'),
  debug: flag,
  'default-address-pools': z
    .array(
      z.strictObject(
        { base: z.string(allowed(ADDRESS_POOLS)), size: wholeNumberSchema(8, 29) },
        allowed(ADDRESS_POOLS),
      ),
      allowed(ADDRESS_POOLS),
    )
    .max(50, allowed('at most 50 entries')),
  'default-cgroupns-mode': oneOf(['private', 'host']),
  'default-ipc-mode': oneOf(['private', 'shareable']),
  'default-runtime': patternSchema(/^[\w.-]{1,100}$/, 'the name of a runtime'),
  'default-shm-size': patternSchema(/^[1-9]\d{0,9}[bkmgBKMG]?$/, 'a size such as 64m'),
  'default-ulimits': map(
    z.strictObject(
      { Name: word(ULIMITS), Soft: z.number(allowed(ULIMITS)).int(), Hard: z.number(allowed(ULIMITS)).int() },
      allowed(ULIMITS),
    ),
    ULIMITS,
  ),
  dns: z.array(
    z
      .string(allowed('an IPv4 address'))
      .refine((address) => parseAddress(address) !== undefined, allowed('an IPv4 address')),
    allowed('a list of IPv4 addresses'),
  ),
  'dns-opts': list(/^[\w:-]{1,100}$/, 'resolver options'),
  'dns-search': list(/^[\w.-]{1,255}$/, 'domains'),
  'exec-opts': list(/^native\.cgroupdriver=(systemd|cgroupfs)$/, '`native.cgroupdriver=systemd` or `…=cgroupfs`'),
  experimental: flag,
  features: map(flag, 'a mapping from names to true or false'),
  'fixed-cidr': patternSchema(/^[\d.]+\/\d+$/, 'a part of the block of `bip`, e.g. 172.26.1.0/24'),
  icc: flag,
  init: flag,
  'insecure-registries': list(/^[\w.:-]+(\/\d{1,2})?$/, 'registries as host, host:port or IP block'),
  'log-driver': patternSchema(/^[\w./:-]{1,200}$/, 'the name of a log driver'),
  'log-level': oneOf(['debug', 'info', 'warn', 'error', 'fatal']),
  'log-opts': map(z.string(allowed(LOG_OPTIONS)).regex(/^[^\p{Cc}]{0,1000}$/u, allowed(LOG_OPTIONS)), LOG_OPTIONS),
  'max-concurrent-downloads': wholeNumberSchema(1, 1000),
  'max-concurrent-uploads': wholeNumberSchema(1, 1000),
  'max-download-attempts': wholeNumberSchema(1, 1000),
  'metrics-addr': patternSchema(/^[\d.]+:\d{1,5}$/, 'an address with a port, e.g. 127.0.0.1:9323'),
  mtu: wholeNumberSchema(576, 9001),
  'network-control-plane-mtu': wholeNumberSchema(576, 9001),
  'no-new-privileges': flag,
  'node-generic-resources': list(/^[\w.-]+=[\w.-]+$/, 'resources, e.g. gpu=2'),
  proxies: z.strictObject(
    {
      'http-proxy': proxy.optional(),
      'https-proxy': proxy.optional(),
      'no-proxy': patternSchema(/^[\w.,:/*[\] -]{0,1000}$/, 'host names and addresses, with commas').optional(),
    },
    allowed(PROXIES),
  ),
  'raw-logs': flag,
  'registry-mirrors': list(/^https?:\/\/[^\s/?#@]+\/?$/, 'URLs without a path, such as https://mirror.example.com'),
  runtimes: map(
    z.strictObject({ path: word(RUNTIMES), runtimeArgs: z.array(word(RUNTIMES)).optional() }, allowed(RUNTIMES)),
    RUNTIMES,
  ),
  'selinux-enabled': flag,
  'shutdown-timeout': wholeNumberSchema(1, 600, ' (seconds)'),
  'userland-proxy': flag,
};
const SETTINGS = z.object(ENGINE_FIELDS).partial();

/** Keys that the user can't set, each with the reason and what to do instead. */
const REFUSED: Readonly<Record<string, readonly [found: string, remedy: string]>> = {
  bridge: ['is not possible: each engine creates its own bridge', '`bip` to choose its addresses'],
  'data-root': ['is set by Everswarm: the volume is mounted at /var/lib/docker', '`volume` to change its size'],
  hosts: ['is not possible: systemd gives the engine its socket', 'Session Manager to reach a machine'],
  iptables: ["is not possible: the Swarm's networks need the rules", 'the default'],
  'ip-forward': ['is not possible: containers need it to reach other machines', 'the default'],
  'ip-masq': ['is not possible: containers need it to reach other machines', 'the default'],
  ipv6: ["is not possible: the cluster's network has only IPv4", 'the default'],
  labels: ['is set by Everswarm', "the group's own field `labels`"],
  'live-restore': ['is not possible: Docker refuses it in a Swarm', 'the default'],
  'storage-driver': ['is not possible: existing volumes have the data of overlay2', 'the default'],
  'storage-opts': ['is not possible: the file systems of the machines have no quotas', 'the default'],
  'swarm-default-advertise-addr': ['is set by Everswarm: each machine uses its private address', 'the default'],
  tls: ['is not possible: systemd gives the engine its socket', 'Session Manager to reach a machine'],
  'userns-remap': ["is not possible: it moves the Swarm's state to another directory", 'the default'],
  // Newer engines know the following keys, but 20.10 doesn't. Source: the flags of `dockerd` 20.10 and 29.
  ...Object.fromEntries(
    [
      'cdi-spec-dirs',
      'default-network-opts',
      'firewall-backend',
      'host-gateway-ips',
      'log-format',
      'min-api-version',
    ].map((key) => [key, ['is unknown to Docker 20.10, whose engine would not start', 'the default'] as const]),
  ),
};

/** Reads and validates the field `engine` of a group. */
export function readEngine(value: Record<string, unknown>, path: SpecPath, problems: SpecProblems): EngineSettings {
  const others: Record<string, unknown> = {};
  for (const [key, setting] of Object.entries(value)) {
    const refusal = Object.hasOwn(REFUSED, key) ? REFUSED[key] : undefined;
    if (refusal === undefined) others[key] = setting;
    else problems.add([...path, key], undefined, ...refusal);
  }
  const settings = readFields(ENGINE_FIELDS, [], others, path, problems);
  const runtime = settings['default-runtime'];
  if (runtime !== undefined && runtime !== 'runc' && !Object.hasOwn(settings.runtimes ?? {}, runtime)) {
    const found = 'is not one of the declared runtimes, and the engine would not start';
    problems.add([...path, 'default-runtime'], runtime, found, 'runc, or declare it in `runtimes` too');
  }
  return settings;
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SpecError } from '../../../lib/spec/error.ts';
import { deserializeSpec, serializeSpec } from '../../../lib/spec/json.ts';
import { parseSpec } from '../../../lib/spec/parse.ts';
import { defaultOverlay, newSwarmMask } from '../../../lib/spec/settings/network.ts';
import type { GroupSpec } from '../../../lib/spec/spec.ts';
import { altered, ENGINE } from './samples.ts';

function managers(fields: string): GroupSpec | undefined {
  const spec = parseSpec(altered('labels: { tier: control }', fields));
  assert.deepEqual(deserializeSpec(serializeSpec(spec)), spec);
  return spec.groups['managers'];
}

function refused(parse: () => unknown, says: RegExp): void {
  assert.throws(parse, (error) => error instanceof SpecError && says.test(error.message), String(says));
}

test("`engine` takes settings of `daemon.json` in Docker's own form", () => {
  const every = JSON.parse(ENGINE);
  assert.deepEqual(managers(`engine: ${ENGINE.replaceAll('\n', ' ')}`)?.engine, every);
  refused(() => managers('engine: { x: 1 }'), new RegExp(`Use one of ${Object.keys(every).join(', ')}\\.`));
});

for (const [setting, says] of [
  ['live-restore: true', /engine\.live-restore is not possible: Docker refuses it in a Swarm\. Use the default/],
  ['data-root: /data', /the volume is mounted at \/var\/lib\/docker\. Use `volume`/],
  ['hosts: [tcp://0.0.0.0]', /systemd gives the engine its socket/],
  ['labels: [a=b]', /Use the group's own field `labels`/],
  ['registry-mirror: [https://a]', /not a known field \(did you mean `registry-mirrors`\?\)/],
  [
    'registry-mirrors: [https://u:p@mirror.local]',
    /mirrors\[0\]: "https:\/\/…@mirror.local" is not allowed. Use only URLs without a path/,
  ],
  ['default-runtime: nvidia', /"nvidia" is not one of the declared runtimes.*Use runc, or declare it in `runtimes`/],
  ['log-opts: { max-file: 3 }', /put numbers, true and false in quotes/],
  ['default-ulimits: { nofile: 1024 }', /e\.g\. `\{ nofile: \{ Name: nofile/],
  ['runtimes: { crun: /usr/bin/crun }', /`\{ path: program/],
  ['dns: [resolver.local]', /dns\[0\]: "resolver.local" is not allowed. Use an IPv4 address/],
  ['mtu: 100', /a whole number from 576 to 9001/],
] as const) {
  test(`\`engine\` refuses ${setting}`, () => refused(() => managers(`engine: { ${setting} }`), says));
}

test('`logs` of a group replaces that of the cluster', () => {
  const spec = parseSpec(
    altered('cluster: demo', 'cluster: demo\nlogs: cloudwatch').replace('labels:', 'logs: docker\n    labels:'),
  );
  assert.deepEqual([spec.groups['managers']?.logs, spec.groups['workers']?.logs], ['docker', 'cloudwatch']);
  refused(() => managers('logs: splunk'), /Use one of docker, cloudwatch/);
});

test('`logs: cloudwatch` allows only a log driver whose files it can read', () => {
  managers('logs: cloudwatch\n    engine: { log-driver: json-file, log-opts: { max-size: 1g } }');
  refused(
    () => managers('logs: cloudwatch\n    engine: { log-driver: gelf }'),
    /log-driver is gelf, but .* reads the files of json-file\. Use json-file, or `logs: docker` for this group/,
  );
  refused(
    () => managers('logs: cloudwatch\n    engine: { log-opts: { compress: "true" } }'),
    /compress is true, but .* can't read compressed files/,
  );
});

test('`sysctls` takes numbers and text', () => {
  const fields = 'sysctls: { vm.max_map_count: 262144, net.ipv4.tcp_rmem: 4096 131072 6291456 }';
  const expected = { 'vm.max_map_count': '262144', 'net.ipv4.tcp_rmem': '4096 131072 6291456' };
  assert.deepEqual(managers(fields)?.sysctls, expected);
  refused(() => managers('sysctls: { kernel.hostname: web }'), /a machine's hostname is its instance id/);
  refused(() => managers('sysctls: { max_map_count: 1 }'), /e\.g\. vm\.max_map_count/);
  refused(() => managers('sysctls: { vm.overcommit_memory: true }'), /a number, or text on one line/);
});

test('a new Swarm gets larger networks than the default says, unless its block is small', () => {
  const maskOf = (cidr: string, subnetMask: number) => newSwarmMask({ cidr, subnetMask });
  assert.deepEqual([maskOf('10.128.0.0/9', 24), maskOf('10.16.0.0/12', 24), maskOf('10.9.0.0/16', 24)], [22, 22, 24]);
  assert.deepEqual([maskOf('10.128.0.0/9', 20), maskOf('10.128.0.0/9', 26)], [20, 26]);
});

test("the overlay networks get the half of 10.0.0.0/8 in which the VPC isn't, or declared addresses", () => {
  const own = (cidr: string, more = '') => altered('subnetMask: 24', `overlay: { cidr: ${cidr}${more} }`);
  assert.deepEqual(parseSpec(own('10.64.0.0/10', ', subnetMask: 26')).network.overlay, {
    cidr: '10.64.0.0/10',
    subnetMask: 26,
  });
  for (const [vpc, cidr] of [
    ['10.42.0.0/16', '10.128.0.0/9'],
    ['10.128.0.0/16', '10.0.0.0/9'],
    ['192.168.0.0/16', '10.128.0.0/9'],
  ] as const) {
    assert.deepEqual(defaultOverlay(vpc), { cidr, subnetMask: 24 });
  }
  refused(() => parseSpec(own('10.0.0.0/8')), /overlaps 10\.42\.0\.0\/16, which the VPC uses.*e\.g\. 10\.128\.0\.0\/9/);
  refused(() => parseSpec(own('172.16.0.0/12')), /overlaps 172\.17\.0\.0\/16, which Docker/);
  refused(() => parseSpec(own('10.128.0.0/25')), /at least as large as one network/);
  refused(() => parseSpec(own('10.129.0.0/9')), /is not a valid IPv4 block/);
});

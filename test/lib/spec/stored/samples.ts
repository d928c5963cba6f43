import { globSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parse } from 'yaml';
import { readSpec } from '../../../../lib/spec/flavors/read-spec.ts';
import { parseSpec } from '../../../../lib/spec/parse.ts';
import { storedPart } from '../../../../lib/spec/serialize.ts';
import type { ClusterSpec } from '../../../../lib/spec/spec.ts';
import { ENGINE, WHOLE } from '../samples.ts';

const DOMAIN = { domain: 'example.com', zone: 'Z0123456789ABC', apex: true };

function specWith(top: object, group = 'managers', fields: object = {}): ClusterSpec {
  const whole = parse(WHOLE);
  const groups = { ...whole.groups, [group]: { ...whole.groups[group], ...fields } };
  return parseSpec(JSON.stringify({ ...whole, ...top, groups }));
}

const engine: Record<string, unknown> = JSON.parse(ENGINE);
const NEEDS: Record<string, object> = {
  'default-runtime': { runtimes: engine['runtimes'] },
  'fixed-cidr': { bip: engine['bip'] },
};
const examples = globSync(fileURLToPath(new URL('../../../../examples/*/swarm.yaml', import.meta.url)));

/** Each optional field in a spec of its own, and the examples. */
export const SPECS: readonly ClusterSpec[] = [
  ...[
    {},
    {
      logs: 'cloudwatch',
      values: { list: [1, null] },
      registries: ['ecr', { host: 'images.example.com', secret: 'a' }],
    },
    { ingress: {} },
    { ingress: DOMAIN },
    { ingress: { ...DOMAIN, www: 'main' } },
    { ingress: { others: [DOMAIN] } },
    { volumes: { window: 'any', backup: 'none' } },
    { volumes: { window: 'Sat 23:00-02:00 Europe/Berlin', backup: { keep: 3 } } },
    ...[{ hourly: 24 }, { lock: '5d' }, { copyTo: 'eu-west-1' }].map((backup) => ({ volumes: { backup } })),
    { volumes: { beforeRelease: '3d' } },
    { notify: { email: ['ops@example.com'], chat: 'webhook' } },
    {
      buckets: { files: {} },
      roles: { web: { buckets: ['files'], allow: [{ actions: ['ses:*'], resources: ['*'] }] } },
    },
  ].map((top) => specWith(top)),
  ...[
    { backup: 'none' },
    { fallbackTypes: ['t4g.large', 'm7g.large'] },
    { backup: { every: '1h' } },
    { update: { outage: 'window' } },
    { update: { outage: 'never' } },
    ...Object.entries(engine).map(([key, value]) => ({ engine: { [key]: value, ...NEEDS[key] } })),
  ].map((fields) => specWith({}, 'managers', fields)),
  specWith({}, 'workers', { allocation: { size: { min: 0, max: 5 } } }),
  specWith({}, 'workers', { update: { maxSurge: '25%' }, ami: { id: 'ami-12345678', docker: 'install' } }),
  ...(await Promise.all(examples.map((path) => readSpec(path)))).map(storedPart),
];

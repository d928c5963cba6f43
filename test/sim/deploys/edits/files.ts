import { KEYS } from '../access/visitors.ts';

interface Entry {
  readonly volumes?: readonly string[];
  readonly [field: string]: unknown;
}
export type Entries = Readonly<Record<string, Entry | undefined>>;

export const HOST = 'shop.example.com';

export function server(image: string, mount?: string, more: Entry = {}): Entry {
  return {
    image,
    restart: 'always',
    healthcheck: { test: ['CMD', 'check'] },
    ...(mount && { volumes: [mount] }),
    ...more,
  };
}

export function site(image: string, more: Entry = {}): Entry {
  return server(image, undefined, { ports: ['80'], deploy: { labels: { 'everswarm.host': HOST } }, ...more });
}

/** The fields that give a site a private host below example.com. */
export function closed(name: string, labels = {}): Entry {
  return {
    deploy: { labels: { 'everswarm.private-host': `${name}.example.com`, 'everswarm.key': KEYS[0], ...labels } },
  };
}

/** A Compose file that declares each volume which its services mount. */
export function compose(services: Entries, volumes = {}, more = {}): object {
  const keys = Object.values(services).flatMap((one) => one?.volumes?.map((mount) => mount.split(':')[0]) ?? []);
  return { services, volumes: { ...Object.fromEntries(keys.map((key) => [key, {}])), ...volumes }, ...more };
}

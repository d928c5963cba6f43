import { type Flaw, MIGRATE_AND_SERVE } from '../model/programs.ts';
import type { Entry, Mount, Project } from '../people/project.ts';

export const JOB_NAMES = ['report', 'dump'] as const;
export type JobSchedules = { readonly [name in (typeof JOB_NAMES)[number]]?: string | undefined };

/** One commit of the app. */
export interface Version {
  readonly number: number;
  /** @default it works */
  readonly flaw?: Flaw | undefined;
  /** `web` migrates while it starts, so the files show no migration. @default false */
  readonly migratesAtStart?: boolean;
  /** A second database, whose import takes minutes. @default false */
  readonly hasSearch?: boolean;
  /** A service without data, which `--prune` removes in a later version. @default false */
  readonly hasMailer?: boolean;
  /** The mounts of a service that keeps notes, and starts after `web`. @default there is no such service */
  readonly notes?: readonly Mount[] | undefined;
  /** The cron jobs, which have the app's image. Only `report` depends on other services. @default none */
  readonly jobs?: JobSchedules;
}

function entry(name: string, image: string, more: Partial<Entry>): Entry {
  return { name, kind: 'app', image, mounts: [], variable: 0, replicas: 1, ...more };
}

/** @param hasStep whether a release step migrates, instead of a service */
export function shopAt(
  { number, flaw, hasSearch, hasMailer, notes, migratesAtStart, jobs: { report, dump } = {} }: Version,
  hasStep: boolean,
  stack = 'shop',
): Project {
  const image = `app:${number}${flaw ? `-${flaw}` : ''}`;
  const healthcheck = { test: ['CMD', 'check'] };
  const db = { condition: 'service_healthy' };
  const done = { condition: 'service_completed_successfully' };
  const afterSeed = { depends_on: { db, seed: done } };
  const labels = { 'everswarm.host': `${stack}.example.com`, ...(hasStep && { 'everswarm.release': './migrate' }) };
  const server = { healthcheck, ports: ['80'], deploy: { labels, update_config: { order: 'stop-first' } } };
  const migratingServer = {
    ...afterSeed,
    deploy: { ...server.deploy, labels: { 'everswarm.host': labels['everswarm.host'] } },
  };
  const afterMigration = hasStep ? afterSeed : { depends_on: { migrate: done } };
  const store = (name: string, source: string) =>
    entry(name, 'store:1', { mounts: [{ source, target: '/data' }], fields: { healthcheck } });
  const services = [
    store('db', 'data'),
    entry('seed', 'seed:1', { ends: true, fields: { depends_on: { db } } }),
    ...(hasStep || migratesAtStart ? [] : [entry('migrate', image, { ends: true, fields: afterSeed })]),
    entry('web', image, {
      ...(migratesAtStart && { command: [MIGRATE_AND_SERVE] }),
      fields: { ...server, ...(migratesAtStart ? migratingServer : afterMigration) },
    }),
    entry('worker', image, { fields: { stop_grace_period: '10m', depends_on: { db: { ...db, restart: true } } } }),
    ...(hasMailer ? [entry('mailer', image, {})] : []),
    ...(hasSearch ? [store('search', 'index')] : []),
    ...(notes ? [entry('notes', 'acme/notes:1', { mounts: [...notes], fields: { depends_on: ['web'] } })] : []),
    ...(report ? [entry('report', image, { ends: true, schedule: report, fields: afterSeed })] : []),
    ...(dump ? [entry('dump', image, { ends: true, schedule: dump })] : []),
  ];
  const volumes = Object.fromEntries(services.flatMap(({ mounts }) => mounts.map(({ source }) => [source, {}])));
  return { origin: 'acme/shop', services, volumes, lines: {}, sources: { version: number, volumes: [], data: [] } };
}

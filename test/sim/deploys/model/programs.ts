import { containerOf, imageOf, type ServiceSpec } from '../../../../lib/services/docker/service-spec.ts';
import { type Container, type Database, mountFor } from './container.ts';
import { withoutDigest } from './stack-deploy.ts';
import type { Swarm } from './swarm.ts';
import type { Program } from './task.ts';

/** The tag of an image `app` can end with one of these words. */
export type Flaw =
  | 'crashes'
  | 'drops-column'
  | 'drops-column-and-crashes'
  | 'slow'
  | 'migration-fails'
  | 'migration-is-long'
  | `migration-takes-${number}s${'' | '-slow' | '-answers-503'}`
  | 'migration-damages'
  | 'answers-500'
  | 'answers-503'
  /** The migration drops a column without which older versions answer 500, and the worker crashes. */
  | 'drops-column-and-worker-fails'
  | 'stops-slowly';

/** What a task does in time. `Image` says which files it writes. */
export function startProgram(swarm: Swarm, spec: ServiceSpec, container: Container): Program {
  const [stack = '', name = ''] = spec.Name?.split('_') ?? [];
  const image = withoutDigest(imageOf(spec));
  const has = (flaw: Flaw): boolean => image.endsWith(`-${flaw}`);
  if (image === 'store:1') return database(mountFor(container, '/data').store.database, name === 'search' ? 150 : 6);
  if (name === 'seed' || name === 'migrate' || name.includes('-once-')) {
    const usualSeconds = has('migration-is-long') ? 100 : 2;
    return migration(Number(/-takes-(\d+)s/.exec(image)?.[1] ?? usualSeconds), () => {
      if (has('migration-fails') || swarm.serving(`${stack}_db`).length === 0) return false;
      swarm.engines.disks.get(`${stack}_data`)?.store.database.work.push(name === 'seed' ? name : image);
      return true;
    });
  }
  const seconds = name === 'web' && has('slow') ? 70 : 2;
  const fitsData =
    !migratesAtStart(spec) || migrateAtStart(swarm.engines.disks.get(`${stack}_data`)?.store.database, image);
  const crashes = name === 'web' ? has('crashes') || !fitsData : name === 'worker' && image.endsWith('-worker-fails');
  const end = crashes ? 'failed' : 'running';
  const stopSeconds = name === 'worker' && has('stops-slowly') ? 120 : 0;
  return { stopSeconds, phaseAt: (age) => (age < seconds ? 'starting' : end) };
}

export const MIGRATE_AND_SERVE = 'migrate-and-serve';

export const migratesAtStart = (spec: ServiceSpec | undefined) => containerOf(spec).Args?.[0] === MIGRATE_AND_SERVE;

/** @returns false if a later version has dropped a column that this image needs */
function migrateAtStart(data: Database | undefined, image: string): boolean {
  const { work = [] } = data ?? {};
  if (!work.includes(image)) work.push(image);
  return !work.slice(work.indexOf(image) + 1).some((later) => later.includes('-drops-column'));
}

/** It imports only if it has nothing. */
function database(data: Database, importSeconds: number): Program {
  const imports = data.imported === 'nothing';
  const seconds = imports ? importSeconds : 4;
  return {
    get unfinished() {
      return imports && data.imported === 'half' ? 'import' : undefined;
    },
    phaseAt(age) {
      if (imports) data.imported = age < seconds ? 'half' : 'all';
      return age < seconds ? 'starting' : 'running';
    },
  };
}

/** @param commit returns whether the database has taken the work */
function migration(seconds: number, commit: () => boolean): Program {
  return {
    unfinished: 'migration',
    phaseAt(age) {
      if (age < seconds) return 'running';
      return commit() ? 'complete' : 'failed';
    },
  };
}

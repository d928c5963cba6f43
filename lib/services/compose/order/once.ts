import { FORMERLY, startsDatabase } from '../../docker/programs.ts';
import { findServerCommand } from '../../docker/server-command.ts';
import { wantsAddress } from '../checks/address-labels.ts';
import { readStartWords } from '../values/start-words.ts';
import { fieldAt, isNothing, itemsOf, type TreeFields, textOf, textsOf } from '../values/tree.ts';
import type { ServiceNeed } from './needs.ts';

/** `deploy` gives this label to a service that runs once. */
export const ONCE_LABEL = { key: 'everswarm.runs', value: 'once' } as const;

/** Says that the Compose files want a service to run once and end, as a migration does. */
export interface RunOnceWish {
  /**
   * Whether another service waits for this service to end, with `service_completed_successfully`. If not, the only sign
   * that it should run once is `restart: "no"`, which people also write for servers.
   */
  readonly isAwaited: boolean;
  /** How often Swarm starts the service again after a failure. */
  readonly retries: number;
}

/**
 * How often a failed run-once service with `restart: on-failure` is retried by default. With the first try, that makes
 * the three failures after which `deploy` gives up on any service.
 */
const RETRIES = 2;

/** Finds out whether the files want a service to run once. @param awaited the states that other services wait for */
export function readRunOnceWish(
  service: TreeFields,
  awaited: readonly ServiceNeed['until'][],
): RunOnceWish | undefined {
  const restart = textOf(service.fields.get('restart')) ?? '';
  if (!awaited.includes('completed')) return restart === 'no' ? { isAwaited: false, retries: 0 } : undefined;
  const [isRetried, count] = /^on-failure(?::(\d{1,6}))?$/.exec(restart) ?? [];
  return { isAwaited: true, retries: isRetried === undefined ? 0 : Number(count) || RETRIES };
}

/**
 * Returns why a service is evidently a server that must stay up, such as `it has ports`, or `undefined` if nothing
 * suggests that.
 */
export function whyServer(
  service: TreeFields,
  awaited: readonly ServiceNeed['until'][],
  { hasLoopback, isDatabase }: { readonly hasLoopback: boolean; readonly isDatabase: boolean },
): string | undefined {
  if (wantsAddress(service)) return 'it has a URL';
  if (hasLoopback || itemsOf(service.fields.get('ports')).length > 0) return 'it has ports';
  if (awaited.includes('healthy')) return 'others wait until it is healthy';
  if (isDatabase) return 'it is a database';
  // A healthcheck suggests a server only if other services also depend on this service. A healthcheck alone says
  // little, because a migration often inherits it from its application through a YAML anchor.
  return awaited.length > 0 && hasHealthcheck(service) ? 'it has a healthcheck, and others need it' : undefined;
}

export function hasHealthcheck(service: TreeFields): boolean {
  const test = fieldAt(service, 'healthcheck', 'test');
  const isDisabled = textOf(fieldAt(service, 'healthcheck', 'disable')) === 'true';
  return !isNothing(test) && textsOf(test)[0] !== 'NONE' && !isDisabled;
}

/**
 * Recognises a service that runs a database server, and returns `undefined` for other services. The result is `always`
 * if earlier versions of Everswarm recognised this database too. It is `newly` if they didn't, and so may have deployed
 * it as a service that runs only once.
 */
export function recogniseDatabaseServer(service: TreeFields, isBuilt: boolean): 'always' | 'newly' | undefined {
  const { fields } = service;
  const image = textOf(fields.get('image')) ?? '';
  if (!startsDatabase(image) || !findServerCommand(readStartWords(service))?.isMainProcess) return undefined;
  const [command = '-'] = textsOf(fields.get('command'));
  const isPlainCommand = isNothing(fields.get('entrypoint')) && startsDatabase(image, command);
  if (isPlainCommand && FORMERLY.server.test(`${image} ${command}`)) return 'always';
  // A service with a `build` doesn't count as a database just because of its image's name, since a built image such as
  // `acme/postgres` may contain only the migrations.
  return isBuilt ? undefined : 'newly';
}

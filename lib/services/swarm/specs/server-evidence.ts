import { startsDatabase } from '../../docker/programs.ts';
import { findServerCommand, startWordsOf } from '../../docker/server-command.ts';
import { imageOf, portsOf, type ServiceSpec } from '../../docker/service-spec.ts';
import { hasAddress } from '../addressed-service.ts';
import { withoutLock } from './lock-port.ts';

/**
 * Whether a service has a URL or a fixed published port, which shows that it is a server and not a migration. Other
 * settings don't show that, because a migration often copies them from its app, but two services can't have the same
 * URL or port. `has_server_port` in templates/everswarm/interrupted.py makes the same check.
 */
export function hasServerPort(spec: ServiceSpec): boolean {
  return hasAddress(spec) || portsOf(withoutLock(spec)).some(({ PublishedPort }) => Boolean(PublishedPort));
}

/** Whether a service starts the server of a well-known database, and not one of the clients in the same image. */
export function runsDatabaseServer(spec: ServiceSpec): boolean {
  return startsDatabase(imageOf(spec)) && findServerCommand(startWordsOf(spec))?.isMainProcess === true;
}

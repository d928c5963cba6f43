import { suggest } from '../../base/text/suggest.ts';
import { OperateError } from '../../operate/errors.ts';
import type { ServiceState } from '../swarm/stack-state.ts';

/**
 * Finds the services of a stack, or one service, by name. The stack's name can be left out: `web` finds `shop_web`.
 * @throws OperateError `UnknownService`, `WhichService`
 */
export function chooseServices<T extends Pick<ServiceState, 'name' | 'stack'>>(
  all: readonly T[],
  name: string,
): readonly T[] {
  const exact = all.filter((service) => service.name === name);
  if (exact.length > 0) return exact;
  const ofStack = all.filter(({ stack }) => stack === name);
  if (ofStack.length > 0) return ofStack;
  const short = all.filter((service) => service.stack !== undefined && service.name === `${service.stack}_${name}`);
  if (short.length === 1) return short;
  const names = short.length > 1 ? short.map((service) => service.name) : [];
  if (names.length > 0) {
    throw new OperateError('WhichService', `several services are called ${name}`, `Choose one: ${names.join(', ')}.`);
  }
  const knownNames = all.flatMap((service) => [service.name, ...(service.stack === undefined ? [] : [service.stack])]);
  const suggestion = suggest(name, [...new Set(knownNames)]);
  const remedy = suggestion === undefined ? 'See `everswarm ps --all`.' : `Did you mean ${suggestion}?`;
  throw new UnknownServiceError(name, remedy);
}

/**
 * The error for a name that matches no stack and no service. It carries the name that the user typed (`given`), so that
 * a command which also accepts other kinds of names can write its own message.
 */
export class UnknownServiceError extends OperateError {
  readonly given: string;

  constructor(given: string, remedy: string) {
    super('UnknownService', `there is no stack or service "${given}"`, remedy);
    this.given = given;
  }
}

/**
 * Finds exactly one service by the name that a person has typed.
 * @throws OperateError `UnknownService`, `WhichService`
 */
export function chooseService(all: readonly ServiceState[], name: string): ServiceState {
  const [first, ...others] = chooseServices(all, name);
  if (first !== undefined && others.length === 0) return first;
  const names = [first, ...others].map((service) => service?.name).join(', ');
  throw new OperateError('WhichService', `${name} has several services`, `Choose one: ${names}.`);
}

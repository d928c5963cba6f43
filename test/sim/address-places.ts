import type { ServiceRecord } from '../../lab/machines/simulated/swarm/log.ts';
import type { Rule, RuleCondition, TargetGroup } from '../../lab/region/balancer/model.ts';
import { ADDRESS_LABELS, PRIVATE_LABELS, TAG } from '../../lib/base/names.ts';
import type { ClusterSpec } from '../../lib/spec/spec.ts';

/** The host and path that a service asks for. `''`: none. */
export function placeOf(service: ServiceRecord, { ingress }: ClusterSpec): string {
  const { labels } = service;
  const lacksHttps = PRIVATE_LABELS.key in labels && ingress?.domain === undefined;
  if (lacksHttps || guestsOf(service).length === 0) return '';
  return `${labels[ADDRESS_LABELS.host] ?? labels[PRIVATE_LABELS.privateHost]}${labels[ADDRESS_LABELS.path] ?? ''}`;
}

export const EVERYBODY = 'everybody';

/** Whom a service's labels admit: `EVERYBODY`, or a key and a range. */
export function guestsOf({ labels }: ServiceRecord): readonly string[] {
  if (ADDRESS_LABELS.host in labels) return [EVERYBODY];
  const guests = [PRIVATE_LABELS.key, PRIVATE_LABELS.allow].flatMap((name) => labels[name] ?? []);
  return guests.includes('') ? [] : guests;
}

export const isAboutClient = ({ field }: RuleCondition): boolean => field === 'http-header' || field === 'source-ip';

/** Whom a rule admits, as in `guestsOf`. */
export function guestIn(conditions: readonly RuleCondition[]): string {
  const values = conditions.filter(isAboutClient).flatMap((one) => one.values);
  return values.join().replace(/^\*everswarm-key=(\w+)\*$/, '$1') || EVERYBODY;
}

/** The hosts and paths of a rule, as in `conditionsFor`. */
export function placeIn(conditions: readonly RuleCondition[]): string {
  return JSON.stringify(conditions.filter((one) => !isAboutClient(one)).map(({ values }) => values));
}

/** A further rule of a private address. */
export const isGuard = ({ tags }: Rule): boolean => tags.get(TAG.service)?.includes('/') === true;

export function protocolOf({ labels }: ServiceRecord): TargetGroup['protocol'] {
  return labels[ADDRESS_LABELS.protocol] === 'https' ? 'HTTPS' : 'HTTP';
}

/** Exact hosts come first, then wildcards, then every host. All wildcards in the simulation are equal. */
export function rankOf(conditions: readonly RuleCondition[]): number {
  const host = conditions.find(({ field }) => field === 'host-header')?.values[0];
  return host === undefined ? 2 : host.startsWith('*') ? 1 : 0;
}

/** The values of the rule's conditions, as JSON. */
export function conditionsFor(place: string): string {
  const [host = '', path] = place.split('/');
  const hosts = host === '*' ? [] : [[host]];
  const paths = path === undefined ? (host === '*' ? [['/*']] : []) : [[`/${path}`, `/${path}/*`]];
  return JSON.stringify([...hosts, ...paths]);
}

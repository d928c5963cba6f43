import { createHash } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { z } from 'zod';
import { nameOf, SERVICE_SPEC, shortName } from '../docker/service-spec.ts';
import { withNamedNetworks } from '../docker/spec-parts.ts';
import type { NextRelease } from '../model/planned.ts';
import { labelOf, type StackChange, type StackNow } from '../model/stack-plan.ts';
import { onlyTriesAgain } from '../rules/updates/try-again.ts';
import type { About, Kept } from '../swarm/answers.ts';
import { expired, historyOf, type Release } from '../swarm/history.ts';
import { neverRestarts } from '../swarm/specs/condition.ts';

const CONTENT = z.array(
  z.object({ spec: SERVICE_SPEC, /** It runs only once, and had ended. */ isFinished: z.boolean() }),
);
export type KeptService = z.output<typeof CONTENT>[number];

export function servicesIn({ data }: Pick<Kept, 'data'>): readonly KeptService[] {
  return CONTENT.parse(JSON.parse(gunzipSync(Buffer.from(data, 'base64')).toString('utf8')));
}

/** SwarmKit refuses a config of this size: manager/controlapi/config.go */
const TOO_MANY_BYTES = 1000 * 1024;

/** What a command knows about its release. */
export interface Intent
  extends Pick<About, 'id' | 'by' | 'commit' | 'from' | 'migrations' | 'replacedDisks' | 'sent' | 'isByHand'> {
  readonly changes: readonly StackChange[];
}

/**
 * The next release of a stack. It keeps what runs now, unless that is what a failed release left.
 * @returns `undefined` if the history has nothing to learn: nothing changes, and the last release was good
 */
export function nextRelease(now: StackNow, { changes, ...intent }: Intent): NextRelease | undefined {
  const { stack, kept } = now;
  const history = historyOf(kept);
  const [after] = history;
  const restored = Object.keys(intent.replacedDisks ?? {}).map((volume) => `${volume}: restored`);
  const deployments = history.filter(({ about }) => !about?.isByHand);
  if (changes.length + restored.length === 0 && (deployments[0]?.end ?? 'good') === 'good') return undefined;
  // A restore may stop services, which changes their specs.
  const isSame =
    intent.isByHand === true ||
    (restored.length === 0 && !changes.some((change) => change.kind === 'service' && !onlyTriesAgain(change)));
  const keeps = !isSame && now.services.length > 0 && isWorthKeeping(deployments, now);
  const packed = gzipSync(JSON.stringify(keeps ? specsOf(now) : []));
  const isTooLarge = packed.length >= TOO_MANY_BYTES;
  // What ran before the first recorded release counts as number 1.
  const number = Math.max(now.services.length > 0 ? 1 : 0, ...history.map((one) => one.number)) + 1;
  return {
    stack,
    name: `everswarm-kept-${createHash('sha256').update(stack).digest('hex').slice(0, 16)}-${number}`,
    about: {
      ...intent,
      number,
      changes: [...restored, ...inWords(changes, intent.isByHand)],
      hasSpecs: keeps && !isTooLarge,
      isSame,
    },
    data: (isTooLarge ? gzipSync('[]') : packed).toString('base64'),
    after: after && { name: after.name, version: after.version },
    drop: expired(history).flatMap(({ name, number: own }) => (own === intent.from ? [] : [name])),
    isTooLarge,
  };
}

function specsOf({ stack, services, conditions, networks }: StackNow): readonly KeptService[] {
  return services.map(({ Spec, PreviousSpec, UpdateStatus }) => {
    const condition = conditions.get(shortName(nameOf({ Spec }), stack));
    // An update that did not come from this command may have failed, too.
    const hasFailed = condition === 'paused' && UpdateStatus?.State === 'paused';
    const spec = withNamedNetworks(hasFailed ? (PreviousSpec ?? Spec) : Spec, networks);
    return { spec, isFinished: condition === 'finished' || (condition === 'failed' && neverRestarts(spec)) };
  });
}

function isWorthKeeping(history: readonly Release[], { services, conditions }: StackNow): boolean {
  const { end = 'good' } = history.find((one) => one.end === 'good' || !one.about?.isSame) ?? {};
  if (end !== 'unjudged') return end === 'good';
  const hasFailed = [...conditions.values()].some((condition) => condition === 'failed' || condition === 'paused');
  return !hasFailed && !services.some(({ UpdateStatus }) => UpdateStatus?.State?.startsWith('rollback'));
}

/** Each request for the releases has these words, so they must stay short. */
const MOST_CHANGES = 12;
const MOST_CHARACTERS = 200;

/** E.g. `web: image, variable KEY`. A new version of a secret or config shows in its services. */
function inWords(changes: readonly StackChange[], isByHand = false): string[] {
  const services = changes.filter(({ kind }) => kind === 'service');
  const all = (services.length > 0 ? services : changes).map((change) => {
    const { verb, differences } = change;
    const parts = differences.map(({ what, to = '' }) =>
      (what === 'image' && /^\S+$/.test(to)) || isByHand ? `${what} ${to}`.trim() : what,
    );
    const text = { add: 'added', remove: 'removed', change: [...new Set(parts)].join(', ') }[verb];
    return `${labelOf(change)}: ${text}`.slice(0, MOST_CHARACTERS);
  });
  return all.length > MOST_CHANGES ? [...all.slice(0, MOST_CHANGES - 1), `${all.length - MOST_CHANGES + 1} more`] : all;
}

import type { Bundle } from '../../../lib/services/compose/bundle.ts';
import { type ServiceSpec, withValue } from '../../../lib/services/docker/service-spec.ts';
import type { StackPlan } from '../../../lib/services/model/stack-plan.ts';
import { KNOWN } from '../../../lib/services/swarm/answers.ts';
import { textAt } from '../../lib/services/json-paths.ts';
import type { InputChoices } from '../../lib/services/plan-input.ts';
import type { Answer } from './model/manager.ts';
import { NAMESPACE } from './model/stack-deploy.ts';

export type Command = 'deploy' | 'rollback' | 'keep';

/** Where a planted bug or an older release differs from the product, which has no switches for them. */
export interface Seams {
  bundle?(real: Bundle): Bundle;
  options?(real: InputChoices, command: Command): InputChoices;
  answer?(real: Answer): Answer;
  plan?(real: StackPlan): StackPlan;
  /** Changes the text of a refusal. */
  refusal?(real: string): string;
}

export const HOSTNAME = ['TaskTemplate', 'ContainerSpec', 'Hostname'] as const;

export function changedSpecs(change: (spec: ServiceSpec, name: string) => ServiceSpec): Required<Pick<Seams, 'plan'>> {
  return {
    plan: (real) => ({
      ...real,
      changes: real.changes.map((one) => ({ ...one, spec: one.spec && change(one.spec, one.name) })),
    }),
  };
}

export const WITHOUT_ORIGIN: Seams = {
  bundle: ({ results: { origin: _, ...results }, ...real }) => ({ ...real, results }),
};

/** No service gets a host name, unless its file has one. */
export const WITHOUT_HOST_NAMES = changedSpecs((spec, name) =>
  textAt(spec, ...HOSTNAME) === name ? withValue(spec, HOSTNAME, undefined) : spec,
);

/** The plan takes the mounts of other stacks for read-only. */
export const WITHOUT_RIVALS: Seams = {
  answer: (real) => (request) => {
    const answer = real(request);
    if (request.action !== 'plan' || !('known' in answer)) return answer;
    const known = KNOWN.parse(answer.known);
    const services = known.services.map((one) => {
      const mounts = one.mounts.map((mount) => ({ ...Object(mount), ReadOnly: true }));
      return one.labels[NAMESPACE] === request['stack'] ? one : { ...one, mounts };
    });
    return { ...answer, known: { ...known, services } };
  },
};

const BEFORE_GUARDS: Seams = {
  ...WITHOUT_ORIGIN,
  ...WITHOUT_RIVALS,
  options: (real) => ({ ...real, look: undefined }),
  plan: (real) =>
    changedSpecs((spec) => withValue(spec, ['TaskTemplate', 'ContainerSpec', 'Healthcheck'], undefined)).plan(
      WITHOUT_HOST_NAMES.plan(real),
    ),
};

export const OLDER_RELEASES: Readonly<Record<string, Seams>> = {
  'a release without guards': BEFORE_GUARDS,
  'a release without disks': { ...BEFORE_GUARDS, options: ({ prune }) => ({ prune }) },
};

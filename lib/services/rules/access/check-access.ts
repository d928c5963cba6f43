/** Safety 44: a host that was private when it last ran becomes public only if a person asks for that. */

import { PRIVATE_LABELS } from '../../../base/names.ts';
import { shellWord } from '../../../base/text/shell-words.ts';
import { findUnknownLabels } from '../../compose/checks/unknown-labels.ts';
import { containerOf, type ServiceSpec } from '../../docker/service-spec.ts';
import type { ServiceProblem } from '../../model/stack-plan.ts';
import { hasPrivateHost, listHostsAndPaths } from '../../swarm/specs/private-host.ts';
import { asWarning, type PlanFinding, type PlanFindings } from '../findings.ts';
import type { PlannedService, RuleContext } from '../rule.ts';
import { findOpenedPlaces, hostOfPlace } from './last-access.ts';

/** Finds the hosts that the plan would make public, so that the confirmation before the release can name them. */
export function findOpenedHosts(services: readonly PlannedService[], context: RuleContext): readonly string[] {
  return [...new Set(services.flatMap(({ spec }) => findOpenedPlaces(spec, context)).map(hostOfPlace))];
}

/**
 * Finds the hosts and paths that a spec would make public without approval: `--make-public` doesn't name them, and the
 * command can't ask for confirmation.
 */
export function findUnapprovedPlaces(spec: ServiceSpec, context: RuleContext): readonly string[] {
  const { canAsk, publicHosts } = context.intent;
  return canAsk ? [] : findOpenedPlaces(spec, context).filter((place) => !publicHosts.includes(hostOfPlace(place)));
}

export function formatMakePublicFlags(places: readonly string[]): string {
  return `\`${places.map((place) => `--make-public ${shellWord(hostOfPlace(place))}`).join(' ')}\``;
}

/** Safety 44: a host that was private when it last ran becomes public only if a person asks for that. */
export function checkOpenedHosts({ name, spec, current }: PlannedService, context: RuleContext): PlanFindings {
  const opened = findOpenedPlaces(spec, context);
  if (opened.length === 0) return [];
  const past = hasPrivateHost(current) ? 'It is private now' : 'It was private when it last ran';
  const unapproved = findUnapprovedPlaces(spec, context);
  if (unapproved.length === 0) return [asWarning(`${name}: this opens ${opened.join(', ')} to everybody. ${past}`)];
  const found = `would open ${unapproved.join(', ')} to everybody. ${past}`;
  const remedy =
    `the label ${PRIVATE_LABELS.privateHost}, and check whether the command lacks a \`-f\` for a file that has it. ` +
    `If the host should be public, add ${formatMakePublicFlags(unapproved)} to the command`;
  return [{ kind: 'opensHost', problem: { path: ['deploy', 'labels'], found, remedy } }];
}

const ACCESS_LABELS: readonly string[] = Object.values(PRIVATE_LABELS);

/**
 * Refuses a misspelt label for private access, because the author wanted a private host, but the host would become
 * public.
 */
export function checkAccessSpelling({ spec, current = {} }: PlannedService): PlanFindings {
  if (hasPrivateHost(spec)) return [];
  const publicNow = hasPrivateHost(current) ? [] : listHostsAndPaths(current);
  const places = listHostsAndPaths(spec).filter((place) => !publicNow.includes(place));
  if (places.length === 0) return [];
  const sections = [
    { path: ['deploy', 'labels'], labels: spec.Labels },
    { path: ['labels'], labels: containerOf(spec).Labels },
  ];
  const problems = sections.flatMap(({ path, labels }) =>
    findUnknownLabels(Object.keys(labels ?? {}))
      .filter(({ nearest, isNearMiss }) => isNearMiss && ACCESS_LABELS.includes(nearest))
      .map(
        ({ label, nearest }): ServiceProblem => ({
          path: [...path, label],
          found: `is not a label that Everswarm knows, so ${places.join(', ')} would be open to everybody`,
          remedy: `${nearest} (\`everswarm docs private\`), or remove the label if the host should be public`,
        }),
      ),
  );
  return problems.map((problem): PlanFinding => ({ kind: 'opensHost', problem }));
}

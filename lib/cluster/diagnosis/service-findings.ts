/** Diagnoses failing services for which no other problem is the cause. */
import { shortList } from '../../base/text/few.ts';
import { chooseServiceCommand } from '../services/causes.ts';
import { type DiagnosedService, type FindingSource, listServiceSymptoms, type PossibleFinding } from './facts.ts';
import { askToRun, type FindingStep, SYMPTOM, toSentence } from './finding.ts';

function chooseServiceStep(service: DiagnosedService): FindingStep {
  const step = (words: (command: string) => string) => askToRun(chooseServiceCommand(service), words);
  const undo = 'If a release has caused this, undo it with `everswarm rollback`.';
  switch (service.cause) {
    case 'exits':
    case 'unhealthy':
    case 'no-answer':
      return step((command) => `Read the service's errors with ${command}. ${undo}`);
    case 'start-fails':
      return step((command) => `Read Docker's error with ${command}. ${undo}`);
    case 'killed':
      return step((command) => `Run ${command}, which shows whether memory was short, and which limit to change.`);
    case 'not-restarted':
      return step(
        (command) => `Run ${command} to start it. If it is a server, set its restart_policy.condition to any.`,
      );
    case 'proxy':
      return step((command) => `Run ${command}, which checks the DNS records and the proxy in front of the service.`);
    default:
      return step((command) => `Run ${command}, which shows what keeps the tasks from starting.`);
  }
}

/**
 * Reports the services that a failed `everswarm deploy` has left down. The advice is the command that the deployment
 * recommended, because the deployment knew more about the failure than the services' logs show.
 */
export const findFailedReleases: FindingSource = ({ cluster, services }) => {
  const watched = cluster.records.watch?.services ?? [];
  const leftDown = watched.filter(({ name }) => services.some((service) => service.name === name));
  return [...Map.groupBy(leftDown, ({ rescue }) => rescue)].flatMap(
    ([rescue, affectedServices]): readonly PossibleFinding[] => {
      if (rescue === undefined) return [];
      const names = affectedServices.map(({ name }) => name);
      return [
        {
          kind: 'release-failed',
          subject: shortList(names),
          severity: 'warning',
          cause: `The last release has failed, and has left ${shortList(names)} down.`,
          effect: 'Swarm has not brought back a version that works.',
          nextStep: askToRun(rescue, (command) => `Run ${command}, which shows its plan before it changes anything.`),
          symptoms: [...names.map(SYMPTOM.service), SYMPTOM.alarm('requests-failing')],
        },
      ];
    },
  );
};

export const findDownServices: FindingSource = ({ services }) =>
  services.map((service) => ({
    kind: 'service-down',
    about: SYMPTOM.service(service.name),
    subject: service.name,
    severity: 'warning',
    cause: toSentence(`The service ${service.name} doesn't work: ${service.why}`),
    effect: `Requests and work that need ${service.name} may fail.`,
    nextStep: chooseServiceStep(service),
    symptoms: [SYMPTOM.alarm('requests-failing')],
  }));

const WARNING_EFFECTS = {
  logs: 'Your services keep running.',
  disk: 'On a full disk, no service on that machine can write files or start a task.',
} as const;

/** Reports services that use up a machine's memory or disk, as the cause of the other services' failures there. */
export const findServiceWarnings: FindingSource = (facts) =>
  (facts.cluster.records.watch?.warnings ?? [])
    .filter(({ isOver }) => isOver !== true)
    .map(({ kind, service, victims, why, remedy }) => ({
      kind: victims.length > 0 ? 'out-of-memory' : 'service-warning',
      subject: service,
      severity: 'warning',
      cause: toSentence(why),
      effect:
        victims.length > 0
          ? 'A killed process loses the work that it was doing, and its task may restart.'
          : WARNING_EFFECTS[kind === 'logs' ? 'logs' : 'disk'],
      nextStep: { by: 'person', text: remedy },
      symptoms: [...listServiceSymptoms(facts, ({ name }) => victims.includes(name)), SYMPTOM.warning(kind, service)],
    }));

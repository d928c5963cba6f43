/** Diagnoses failing services for which no other problem is the cause. */
import { shortList } from '../../base/text/few.ts';
import { activeWarnings } from '../resources/warnings.ts';
import { CAUSES_IN_APP, chooseServiceCommand } from '../services/causes.ts';
import { seemToShareStack } from '../services/scaled-to-zero.ts';
import { formatStackOperand } from '../services/stack-of-service.ts';
import { isUnregisteredCause } from '../services/unregistered.ts';
import {
  type DiagnosedService,
  type DiagnosisFacts,
  type FindingSource,
  findVolumeUsers,
  listServiceSymptoms,
} from './facts.ts';
import { askToRun, type FindingStep, SYMPTOM, toSentence } from './finding.ts';

function adviseUndoing(service: string, hasDisk: boolean): string {
  const rollback = `\`everswarm rollback ${formatStackOperand(service)}\``;
  if (!hasDisk) return `If a finished release has caused this, undo it with ${rollback}.`;
  return (
    'If a release has caused this, deploy a corrected version. ' +
    `${rollback} helps only if no new image has converted the service's data.`
  );
}

export function chooseServiceStep(service: DiagnosedService, hasDisk = false): FindingStep {
  const step = (words: (command: string) => string) => askToRun(chooseServiceCommand(service), words);
  const undo = adviseUndoing(service.name, hasDisk);
  switch (service.cause) {
    case 'unhealthy':
      return step((command) => `Read the health check's last output with ${command}. ${undo}`);
    case 'exits':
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
    case 'run-cut':
      return step(
        (command) =>
          `Swarm won't start it again. Run ${command} in its project, which repeats the run from the beginning. ` +
          'If the service should always run, give it `restart: always` first.',
      );
    case 'proxy':
      return step((command) => `Run ${command}, which checks the DNS records and the proxy in front of the service.`);
    case 'unregistered':
      return step((command) => `Run ${command}, because Docker registers a task only when the task starts.`);
    case 'unregistered-with-data':
      return step(
        (command) =>
          'Only a restart helps, but the task may have data outside its named volumes. ' +
          `Run ${command}, which first looks for such data, and tells you how to keep it.`,
      );
    case 'unregistered-restarting':
      return {
        by: 'controller',
        text: 'The controller restarts such a task as soon as the task is healthy and its service is not being updated.',
      };
    default:
      return step((command) => `Run ${command}, which shows what keeps the tasks from starting.`);
  }
}

/** A service without replicas is no trouble, but it is the first suspect if another service of its stack fails. */
function adviseOnService(service: DiagnosedService, { cluster, scaledToZero = [] }: DiagnosisFacts): FindingStep {
  const volumes = cluster.disks.map(({ volume }) => volume);
  const step = chooseServiceStep(service, findVolumeUsers(cluster, volumes).includes(service.name));
  const stopped = scaledToZero.filter((name) => seemToShareStack(name, service.name));
  if (stopped.length === 0 || !CAUSES_IN_APP.includes(service.cause)) return step;
  const need = `If ${service.name} needs ${shortList(stopped)}, which ${stopped.length === 1 ? 'has' : 'have'} no replicas`;
  const scale = `everswarm scale ${stopped.map((name) => `${name}=1`).join(' ')}`;
  return { ...step, text: `${need}, run \`${scale}\`. Otherwise find the error with \`${step.command}\`.` };
}

export const findDownServices: FindingSource = (facts) =>
  facts.services.map((service) => ({
    kind: 'service-down',
    about: SYMPTOM.service(service.name),
    subject: service.name,
    severity: 'warning',
    cause: toSentence(
      `The service ${service.name} ${isUnregisteredCause(service.cause) ? 'needs a restart' : "doesn't work"}: ${service.why}`,
    ),
    effect: `Requests and work that need ${service.name} may fail.`,
    nextStep: adviseOnService(service, facts),
    symptoms: [SYMPTOM.alarm('requests-failing')],
  }));

const WARNING_EFFECTS = {
  logs: 'Logging stops no service.',
  disk: 'On a full disk, no service on that machine can write files or start a task.',
} as const;

/** Reports services that use up a machine's memory or disk, as the cause of the other services' failures there. */
export const findServiceWarnings: FindingSource = (facts) =>
  activeWarnings(facts.warnings ?? facts.cluster.records.watch?.warnings).map(
    ({ kind, service, victims, why, remedy }) => ({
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
    }),
  );

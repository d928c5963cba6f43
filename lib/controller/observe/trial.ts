import type { CommandRunner } from '../../aws/ssm/run-command.ts';
import type { TrialQuestion, TrialSeen } from '../../cluster/seen/trial-seen.ts';
import { findMissingImages } from './impact.ts';
import { parseListeners, parsePlaces, parseReach } from './reports/trial-report.ts';
import { listServices } from './services.ts';

interface TrialOptions extends TrialQuestion {
  readonly runner: CommandRunner;
  /** The manager that lists the services. */
  readonly via: string;
  readonly signal?: AbortSignal | undefined;
}

/** Asks machines for the facts that show whether a new AMI works. Invalid answers are left out of the result. */
export async function observeTrial(options: TrialOptions): Promise<TrialSeen> {
  const [services, reach, listeners] = await Promise.all([
    listServicesWithTaskPlaces(options),
    askEachMachine(options, 'reach', parseReach),
    askEachMachine(options, 'listeners', parseListeners),
  ]);
  return { services, reach, listeners };
}

async function listServicesWithTaskPlaces(options: TrialOptions): Promise<TrialSeen['services']> {
  const { runner, via, visitor = via, candidate, sites, signal } = options;
  const parameters = { step: 'places', ...(candidate && { candidate: `${candidate.nodeId}:${candidate.seconds}` }) };
  const [list, outcomes] = await Promise.all([
    listServices(runner, visitor, signal, sites),
    runner.run({ document: 'ami-trial', instanceIds: [via], parameters, signal }),
  ]);
  const outcome = outcomes.get(via);
  const places = outcome?.kind === 'finished' ? parsePlaces(outcome.stdout, via) : undefined;
  if (!list.seen || places === undefined) return undefined;
  const services = list.value.services.flatMap((service) => {
    const taskPlaces = places.get(service.name);
    return taskPlaces === undefined ? [] : [{ ...service, ...taskPlaces }];
  });
  if (!services.some(({ failedHere }) => failedHere > 0)) return services;
  // Leave out the services whose image is gone from its registry. Their tasks fail on every new machine, so the
  // failures say nothing about the new AMI.
  const missing = await findMissingImages(runner, via, signal);
  return missing.seen
    ? services.filter(({ name }) => !missing.value.some(({ service }) => service === name))
    : services;
}

async function askEachMachine<Report>(
  { runner, instanceIds, signal }: TrialOptions,
  step: 'reach' | 'listeners',
  parse: (text: string, instanceId: string) => Report | undefined,
): Promise<ReadonlyMap<string, Report>> {
  if (instanceIds.length === 0) return new Map();
  const outcomes = await runner.run({ document: 'ami-trial', instanceIds, parameters: { step }, signal });
  return new Map(
    [...outcomes].flatMap(([id, outcome]) => {
      const report = outcome.kind === 'finished' ? parse(outcome.stdout, id) : undefined;
      return report === undefined ? [] : [[id, report] as const];
    }),
  );
}

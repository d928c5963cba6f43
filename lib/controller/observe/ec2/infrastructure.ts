import type { EC2Client } from '@aws-sdk/client-ec2';
import type { SSMClient } from '@aws-sdk/client-ssm';
import { CALL_LIMITS } from '../../../aws/calls/call-limits.ts';
import { ObservationError } from '../../../aws/calls/observation-error.ts';
import { readDefaultKey } from '../../../aws/ec2/default-key.ts';
import { errorCode, errorMessage, isUnauthorized } from '../../../aws/errors.ts';
import { readOnlineAgents } from '../../../aws/ssm/online-agents.ts';
import { awaitAtMost, type Clock } from '../../../base/clock.ts';
import { SECOND } from '../../../base/time.ts';
import type { Observation, Sighting } from '../../../cluster/seen/observation.ts';
import { readEbsVolumes } from './ebs-volumes.ts';
import { readInstances } from './instances.ts';
import { readInterfaces } from './interfaces.ts';
import { readStatusChecks } from './status-checks.ts';
import { readAroundOutages } from './zone-outages.ts';

/** An optional read waits only as long as one attempt of a call to AWS may take. */
const CALL_TIMEOUT = CALL_LIMITS.requestHandler.requestTimeout;

/** EC2 has listed the instances, but not the EBS volumes or the network interfaces. */
export class PartialObservationError extends ObservationError {
  readonly observation: Observation;

  constructor(error: unknown, observation: Observation) {
    const { call, code, found, cause } =
      error instanceof ObservationError
        ? error
        : {
            call: 'DescribeVolumes or DescribeNetworkInterfaces',
            code: errorCode(error),
            found: errorMessage(error),
            cause: error,
          };
    super(call, code, found, cause);
    this.observation = observation;
  }
}

/**
 * Observes the cluster through EC2 and Systems Manager, without asking the machines (`probes` is `undefined`).
 *
 * Makes six calls for up to 50 running machines. An error of Systems Manager becomes a `Sighting` with `seen: false`.
 * @throws ObservationError if EC2 can't be read
 */
export async function observeInfrastructure(options: {
  readonly ec2: EC2Client;
  readonly ssm: SSMClient;
  readonly clock: Clock;
  readonly cluster: string;
  /**
   * `false` skips reading the SSM agents' state and EC2's status checks, which saves a round of calls. @default true
   */
  readonly withHints?: boolean;
}): Promise<Observation> {
  const { ec2, ssm, clock, cluster, withHints = true } = options;
  const at = clock.now();
  const readHint = <T>(call: string, read: () => Promise<T>) =>
    withHints ? readOptional(clock, call, read()) : ({ seen: false, reason: `${call} was not needed` } as const);
  const attachments = Promise.all([readInterfaces(ec2, cluster), readEbsVolumes(ec2, cluster)]);
  const reads = readInstances(ec2, cluster)
    .catch(async (failure: unknown) => readAroundOutages(ec2, cluster, { failure, held: (await attachments).flat() }))
    .then(async (read) => {
      const instances = read.instances.filter(({ keyTrial }) => keyTrial === undefined);
      const keyTrials = read.instances.filter(({ keyTrial }) => keyTrial !== undefined);
      const running = instances.filter(({ state }) => state === 'running').map(({ id }) => id);
      const [agentsOnline, checks] = await Promise.all([
        readHint('DescribeInstanceInformation', () => readOnlineAgents(ssm, running)),
        readHint('DescribeInstanceStatus', () => readStatusChecks(ec2, running)),
      ]);
      const unseen = [agentsOnline, checks].flatMap((sighting) => (sighting.seen ? [] : sighting.reason));
      return {
        outages: [],
        ...read,
        instances,
        ...(keyTrials.length > 0 && { keyTrials }),
        agentsOnline,
        statusChecks: checks.seen ? checks.value : undefined,
        ...(unseen.length > 0 && { unseen }),
      };
    });
  const [read, [attachmentsRead]] = await Promise.all([reads, Promise.allSettled([attachments])]);
  const [interfaces, volumes] = attachmentsRead.status === 'fulfilled' ? attachmentsRead.value : [[], []];
  const observation = { at, ...read, interfaces, volumes, probes: undefined };
  if (attachmentsRead.status === 'rejected')
    throw new PartialObservationError(attachmentsRead.reason, { ...observation, isPartial: true });
  return observation;
}

/**
 * Reads the account's default KMS key for EBS. If an IAM policy forbids the read, the result is a placeholder that
 * counts as a customer managed key. The controller then launches a test instance to find out whether it can use that
 * key.
 */
export function observeDefaultKey(ec2: EC2Client, clock: Clock): Promise<Sighting<string>> {
  const read = readDefaultKey(ec2).catch((error: unknown) => {
    if (isUnauthorized(error)) return "the account's default key";
    throw error;
  });
  return readOptional(clock, 'GetEbsDefaultKmsKeyId', read);
}

/**
 * Awaits a read that only makes some repairs quicker, so neither its error nor its hanging may delay the controller.
 */
async function readOptional<T>(clock: Clock, call: string, read: Promise<T>): Promise<Sighting<T>> {
  try {
    const value = await awaitAtMost(read, { clock, timeout: CALL_TIMEOUT });
    return value === undefined
      ? { seen: false, reason: `${call} did not answer within ${CALL_TIMEOUT / SECOND} s` }
      : { seen: true, value };
  } catch (error) {
    return { seen: false, reason: `${call} failed (${errorCode(error)}): ${errorMessage(error)}` };
  }
}

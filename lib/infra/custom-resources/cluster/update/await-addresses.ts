import * as z from 'zod';
import { DeploymentError } from '../../../../aws/deployment-error.ts';
import { shortList } from '../../../../base/text/few.ts';
import { MINUTE, SECOND } from '../../../../base/time.ts';
import { pollUntilDecided } from '../../../../base/waiting.ts';
import { haveSameConditions } from '../../../../cluster/addresses/conditions.ts';
import { listRules, type OwnRule, separateOwnRules } from '../../../../controller/observe/balancer/rules.ts';
import { readServiceIdsByArn } from '../../../../controller/observe/balancer/tags.ts';
import { INGRESS_DEPLOYMENT } from '../../../../spec/settings/ingress-deployment.ts';
import type { CommittedSpec } from '../../../../spec/spec.ts';
import type { DeploymentRequest } from '../../cloudformation/request.ts';
import { ifAvailable } from '../../if-available.ts';
import type { DeploymentTools, TimeLimit } from '../tools.ts';
import { ignoreNotFound } from '../unless-gone.ts';

const POLL_INTERVAL = 2 * SECOND;
/**
 * How long to wait for the controller to move one more rule to the load balancer's new listener. It usually needs
 * seconds.
 */
const RULE_TIMEOUT = 2 * MINUTE;

const BEFORE = z.object({ Deployment: z.object({ ingress: INGRESS_DEPLOYMENT }) });

type Tools = Pick<DeploymentTools, 'balancer' | 'cluster' | 'clock'> & {
  readonly store: Pick<DeploymentTools['store'], 'status'>;
};

interface Update extends Pick<DeploymentRequest, 'OldResourceProperties'> {
  readonly committed: Pick<CommittedSpec, 'version'> & {
    readonly deployment: Pick<CommittedSpec['deployment'], 'ingress'>;
  };
  readonly isRollback: boolean;
}

/**
 * If an update moves the services to another listener of the load balancer, waits until the controller has created
 * their rules there. With a new domain, the services then have their HTTPS URLs when the update ends. If the wait takes
 * too long, the update continues anyway.
 *
 * The exception is a cluster that loses its domain, because CloudFormation deletes the HTTPS listener and its rules
 * right after the response.
 * @throws DeploymentError `AddressesNotMoved` if services would lose their URLs that way, except in a rollback
 */
export async function awaitAddresses(update: Update, tools: Tools, limit: TimeLimit): Promise<void> {
  const { clock, store } = tools;
  const { version, deployment } = update.committed;
  const before = BEFORE.safeParse(update.OldResourceProperties).data?.Deployment.ingress;
  const after = deployment.ingress?.listenerArn;
  if (after === undefined || before === undefined || before.listenerArn === after) return;
  let left: readonly OwnRule[] | undefined;
  let movedAt = clock.monotonic();
  const checkRules = async () => {
    limit.signal.throwIfAborted();
    if (clock.monotonic() + POLL_INTERVAL > Math.min(movedAt + RULE_TIMEOUT, limit.giveUpAt)) return 'timeout';
    // The rules are checked only once the controller has run with the new `swarm.yaml`. Until then, it may still delete
    // rules from the listener that stays.
    const hasControllerSeenSpec = ((await ifAvailable(() => store.status()))?.specVersion ?? 0) >= version;
    const unmoved = hasControllerSeenSpec
      ? await ifAvailable(() => findUnmovedRules(before.listenerArn, after, tools))
      : undefined;
    if (unmoved?.length === 0) return 'moved';
    if (unmoved !== undefined && unmoved.length < (left?.length ?? Number.POSITIVE_INFINITY))
      movedAt = clock.monotonic();
    left = unmoved ?? left;
    return undefined;
  };
  const outcome = await pollUntilDecided(checkRules, { clock, interval: POLL_INTERVAL, signal: limit.signal });
  if (outcome === 'moved' || before.redirectListenerArn !== after || update.isRollback) return;
  throw createNotMovedError(left);
}

/**
 * The error if the services' rules have not moved to the load balancer's other listener in time.
 * @param left the rules that have not moved, or `undefined` if they could never be read
 */
function createNotMovedError(left: readonly OwnRule[] | undefined): DeploymentError {
  const hosts = left?.map(({ hosts, paths }) => `${hosts[0] ?? '*'}${paths[0] ?? ''}`);
  const why = left?.some(({ cookies }) => cookies !== undefined)
    ? 'the key of a private host needs HTTPS. Remove that service or its key'
    : 'the controller has not created the rules for that. Fix what `everswarm doctor` reports';
  return new DeploymentError(
    'AddressesNotMoved',
    `the domain stays, because ${hosts === undefined ? 'the services' : shortList(hosts)} would not answer over HTTP: ` +
      `${why}, then run \`npx cdk deploy\` again.`,
  );
}

/**
 * Finds the services' rules that the load balancer's previous listener (`from`) has and its new listener (`to`) still
 * lacks. Returns `undefined` if a rule was deleted during the read, so that the caller must try again.
 */
async function findUnmovedRules(
  from: string,
  to: string,
  { balancer, cluster }: Tools,
): Promise<readonly OwnRule[] | undefined> {
  const rulesOn = async (arn: string) => (await ignoreNotFound(() => listRules(balancer, arn))) ?? [];
  const [old, moved] = await Promise.all([rulesOn(from), rulesOn(to)]);
  const left = old.filter(
    (rule) => !moved.some((movedRule) => movedRule.targetGroupArn !== undefined && haveSameConditions(movedRule, rule)),
  );
  return (await ignoreNotFound(() => separateOwnRules(left, (arns) => readServiceIdsByArn(balancer, cluster, arns))))
    ?.own;
}

import { CreateRuleCommand } from '@aws-sdk/client-elastic-load-balancing-v2';
import { LIMITS } from '../../../lib/cluster/limits.ts';
import {
  buildBalancerTags,
  createTargetGroup,
  DEREGISTRATION_DELAY,
  deregisterTargets,
  registerTargets,
  setInitialAttributes,
} from '../../../lib/controller/act/balancer/target-groups.ts';
import type { Findings } from '../findings.ts';
import { trialOwner } from '../names.ts';
import type { Running } from '../service/machines.ts';
import { OWN_PORT } from '../service/script.ts';
import { untilTrue } from '../until.ts';
import { type Balancing, findTarget, PLEASE_REPORT } from './balancing.ts';

/** The service has this page, and no other rule is about it. So all other requests go where the controller wants. */
const PATH = '/index.html';
const TRIAL = { serviceId: 'trial', healthPath: '/', protocol: 'http' } as const;
const START = 300;
/** A deregistered target is watched until it has been silent for this long, in seconds. */
const SILENCE = 20;
/** Seconds by which a look can be late. */
const EXACTNESS = 5;

/**
 * Registers and deregisters the first manager while the second one stays, in a target group with the settings of the
 * controller's. The controller ignores this group, and the removal deletes it.
 */
export async function checkTargets(balancing: Balancing, findings: Findings): Promise<void> {
  const { clients, clock, visit, managers } = balancing;
  const [changed, other] = managers;
  const group = await openTrialGroup(balancing);
  const answers = async ({ id }: Running) => (await visit(PATH)).includes(id);
  await registerTargets(clients.balancer, group, [targetOf(other)]);
  await untilTrue(clock, { what: 'the first target gets requests', seconds: START }, () => answers(other));

  const registered = clock.monotonic();
  await registerTargets(clients.balancer, group, [targetOf(changed)]);
  const wait = { what: 'another target gets requests', seconds: START };
  const answered = await untilTrue(clock, wait, () => answers(changed));
  const seconds = (answered - registered) / 1000;
  const isSoon = seconds <= LIMITS.balancer / 1000;
  const late = `. The next manager is replaced before that. ${PLEASE_REPORT}`;
  findings.check('registered-target', isSoon, `after ${seconds.toFixed(0)} s${isSoon ? '' : late}`);

  await watchDeregistration(balancing, group, { answers: () => answers(changed), findings });
}

/** Measures how long a deregistered target still gets new requests, and how long AWS lists it. */
async function watchDeregistration(
  balancing: Balancing,
  group: string,
  { answers, findings }: { readonly answers: () => Promise<boolean>; readonly findings: Findings },
): Promise<void> {
  const { clients, clock, managers } = balancing;
  const [changed] = managers;
  const began = clock.monotonic();
  const seconds = () => (clock.monotonic() - began) / 1000;
  await deregisterTargets(clients.balancer, group, [targetOf(changed)]);
  let [lastAnswer, lastListed, now] = [0, 0, 0];
  const states = new Set<string>();
  const isOver = () => now > DEREGISTRATION_DELAY + SILENCE && now > Math.max(lastAnswer, lastListed) + SILENCE;
  while (!isOver() && now < START) {
    const [isAnswered, target] = await Promise.all([answers(), findTarget(balancing, group, changed.privateIp)]);
    now = seconds();
    if (isAnswered) lastAnswer = now;
    if (target !== undefined) {
      lastListed = now;
      states.add(target.state);
    }
    await clock.sleep(500);
  }
  const isQuiet = lastAnswer <= DEREGISTRATION_DELAY;
  const lost = `. Requests can fail when a manager is replaced. ${PLEASE_REPORT}`;
  const last = lastAnswer === 0 ? 'none at all' : `the last one after ${lastAnswer.toFixed(0)} s`;
  findings.check('deregistered-target', isQuiet, `${last}${isQuiet ? '' : lost}`);
  const isListed = states.has('draining') && Math.abs(lastListed - DEREGISTRATION_DELAY) <= EXACTNESS;
  const listed = `${[...states].join(', then ') || 'not listed'} for ${lastListed.toFixed(0)} s`;
  const wrong = `. The controller replaces managers too early or too late. ${PLEASE_REPORT}`;
  findings.check('draining-target', isListed, `${listed}${isListed ? '' : wrong}`);
}

/** Creates a target group and the rule that leads to it. */
async function openTrialGroup({ operator, clients, ingress }: Balancing): Promise<string> {
  const owner = trialOwner(operator.cluster);
  const group = await createTargetGroup(clients.balancer, TRIAL, owner, ingress);
  await setInitialAttributes(clients.balancer, group);
  await clients.balancer.send(
    new CreateRuleCommand({
      ListenerArn: ingress.listenerArn,
      Priority: 1,
      Conditions: [{ Field: 'path-pattern', PathPatternConfig: { Values: [PATH] } }],
      Actions: [{ Type: 'forward', TargetGroupArn: group }],
      Tags: buildBalancerTags(owner, TRIAL.serviceId),
    }),
  );
  return group;
}

function targetOf({ privateIp }: Running) {
  return { address: privateIp, port: OWN_PORT };
}

import {
  type Action,
  CreateRuleCommand,
  DeleteRuleCommand,
  ModifyRuleCommand,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { counted } from '../../../base/text/words.ts';
import { type GuardRule, NO_SERVICE } from '../../../cluster/addresses/guards.ts';
import { KEY_PAGE } from '../../../cluster/addresses/key-page.ts';
import type { ActionOf } from '../../plan/action.ts';
import { type ActionOutcome, outdatedOutcome, succeededOutcome } from '../../plan/action-outcome.ts';
import type { RuleChange } from '../../plan/addresses/actions.ts';
import type { ActContext } from '../context.ts';
import { failWithoutBalancer, ignoreMissingBalancerResource, withRemedies } from './refusals.ts';
import { buildForwardAction, toRuleConditions } from './rules.ts';
import { buildBalancerTags } from './target-groups.ts';

/**
 * Changes the listener rules that restrict access to a service. Tries every change even after a failure, because a rule
 * must be restricted even if the load balancer has no room for the rule that turns other visitors away.
 */
export function guardAddress({ changes }: ActionOf<'guardAddress'>, context: ActContext): Promise<ActionOutcome> {
  return withRemedies(async () => {
    const { ingress } = context.committed.deployment;
    if (ingress === undefined) return failWithoutBalancer();
    const errors: unknown[] = [];
    for (const change of changes) {
      if (!context.isCurrent()) return outdatedOutcome();
      await applyRuleChange(change, ingress.listenerArn, context).catch((error) => errors.push(error));
    }
    if (errors.length > 0) throw errors[0];
    return succeededOutcome(`changed ${counted(changes.length, 'rule')}`);
  });
}

function applyRuleChange(
  change: RuleChange,
  ListenerArn: string,
  { balancer, committed }: ActContext,
): Promise<unknown> {
  if (change.verb === 'delete')
    return ignoreMissingBalancerResource(balancer.send(new DeleteRuleCommand({ RuleArn: change.arn })));
  const Actions = change.targetGroupArn === undefined ? undefined : [buildForwardAction(change.targetGroupArn)];
  if (change.verb === 'change') {
    const Conditions = toRuleConditions(change.conditions);
    return balancer.send(new ModifyRuleCommand({ RuleArn: change.arn, Conditions, ...(Actions && { Actions }) }));
  }
  const { guard, priority } = change;
  return balancer.send(
    new CreateRuleCommand({
      ListenerArn,
      Priority: priority,
      Conditions: toRuleConditions(guard.conditions),
      Actions: Actions ?? [buildFixedResponse(guard)],
      Tags: buildBalancerTags(committed.spec.cluster, guard.id),
    }),
  );
}

const PAGE = { status: 200, contentType: 'text/html', body: KEY_PAGE };

function buildFixedResponse({ kind }: GuardRule): Action {
  const { status, contentType: ContentType, body: MessageBody } = kind === 'page' ? PAGE : NO_SERVICE;
  return { Type: 'fixed-response', FixedResponseConfig: { StatusCode: String(status), ContentType, MessageBody } };
}

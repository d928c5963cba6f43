import {
  type ElasticLoadBalancingV2Client,
  paginateDescribeRules,
  type Rule,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { requireField, withObservationError } from '../../../aws/calls/aws-fields.ts';
import { TARGET_GROUP_PREFIX } from '../../../base/names.ts';
import { isGuardId, NO_SERVICE } from '../../../cluster/addresses/guards.ts';
import { KEY_PAGE_PATH } from '../../../cluster/addresses/key-page.ts';
import type { GuardSeen, RuleSeen } from '../../../cluster/seen/balancer-seen.ts';
import { readServiceIdsByArn, type ServicesOf } from './tags.ts';

const CALL = 'DescribeRules';
/** The largest page that `DescribeRules` allows. */
const PAGE_SIZE = 400;

export interface OwnRule extends RuleSeen {
  /** The target group to which the rule forwards requests. */
  readonly targetGroupArn: string;
  /** A second target group that gets no requests. The rule names it only so that AWS checks its health. */
  readonly spareGroupArn: string | undefined;
}

export interface ListenerRules {
  /** The forwarding rules that the controller has created for this cluster, in the order in which AWS tries them. */
  readonly own: readonly OwnRule[];
  /**
   * The rules that the controller has created to restrict who may reach a private service. The list `own` doesn't
   * include them.
   */
  readonly guards: readonly GuardSeen[];
  readonly foreignPriorities: readonly number[];
}

/** Reads the rules of a listener, without its default rule. @throws ObservationError */
export async function readRules(
  client: ElasticLoadBalancingV2Client,
  cluster: string,
  listenerArn: string,
): Promise<ListenerRules> {
  return await separateOwnRules(await listRules(client, listenerArn), (arns) =>
    readServiceIdsByArn(client, cluster, arns),
  );
}

/** A listener rule that may belong to the controller or to other people. */
type ListedRule = ReturnType<typeof toListedRule>;

/** Lists a listener's rules without its default rule, and without reading their tags. @throws ObservationError */
export function listRules(client: ElasticLoadBalancingV2Client, ListenerArn: string): Promise<ListedRule[]> {
  return withObservationError(CALL, async () => {
    const all: Rule[] = [];
    const pages = paginateDescribeRules({ client }, { ListenerArn, PageSize: PAGE_SIZE });
    for await (const page of pages) all.push(...(page.Rules ?? []));
    return all.filter(({ IsDefault }) => IsDefault !== true).map(toListedRule);
  });
}

/** Separates the controller's listener rules from other people's, by their tags. @throws ObservationError */
export async function separateOwnRules(rules: readonly ListedRule[], servicesOf: ServicesOf): Promise<ListenerRules> {
  const services = await servicesOf(rules.flatMap(({ arn, mayBeOwn }) => (mayBeOwn ? [arn] : [])));
  const sorted = rules.map(({ mayBeOwn: _, ...rule }) => rule).sort((a, b) => a.priority - b.priority);
  return {
    own: sorted.flatMap(({ targetGroupArn, ...rule }) => {
      const id = services.get(rule.arn);
      const isServiceRule = id !== undefined && !isGuardId(id);
      return isServiceRule && targetGroupArn !== undefined ? [{ ...rule, targetGroupArn }] : [];
    }),
    guards: sorted.flatMap(({ spareGroupArn: _, ...rule }) => {
      const id = services.get(rule.arn);
      return id !== undefined && isGuardId(id) ? [{ ...rule, id }] : [];
    }),
    foreignPriorities: sorted.flatMap(({ arn, priority }) => (services.has(arn) ? [] : [priority])),
  };
}

function toListedRule({ RuleArn, Priority, Conditions = [], Actions = [] }: Rule) {
  const arn = requireField(RuleArn, CALL, 'RuleArn', 'a rule');
  const forward = Actions.find(({ Type }) => Type === 'forward');
  const groups = forward?.ForwardConfig?.TargetGroups ?? [];
  const targetGroupArn = forward?.TargetGroupArn ?? groups.find(({ Weight }) => Weight !== 0)?.TargetGroupArn;
  const paths = Conditions.flatMap(({ PathPatternConfig }) => PathPatternConfig?.Values ?? []);
  const cookies = Conditions.flatMap(({ HttpHeaderConfig: header }) =>
    header?.HttpHeaderName?.toLowerCase() === 'cookie' ? (header.Values ?? []) : [],
  );
  const ranges = Conditions.flatMap(({ SourceIpConfig }) => SourceIpConfig?.Values ?? []);
  const isNoServiceResponse = Actions[0]?.FixedResponseConfig?.MessageBody?.trim() === NO_SERVICE.body.trim();
  return {
    arn,
    priority: Number(requireField(Priority, CALL, 'Priority', arn)),
    hosts: Conditions.flatMap(({ HostHeaderConfig }) => HostHeaderConfig?.Values ?? []),
    paths,
    ...(cookies.length > 0 && { cookies }),
    ...(ranges.length > 0 && { ranges }),
    /**
     * Whether the rule looks as if the controller had created it. Only a rule's tags can prove that, and reading the
     * tags of just these rules saves calls.
     */
    mayBeOwn:
      isNoServiceResponse ||
      paths.includes(KEY_PAGE_PATH) ||
      targetGroupArn?.includes(`:targetgroup/${TARGET_GROUP_PREFIX}`),
    targetGroupArn,
    spareGroupArn: groups.find(({ Weight }) => Weight === 0)?.TargetGroupArn,
  };
}

/** The host of a rule that exists only for health checks. No browser asks for it (RFC 6761), but any program can. */
export const CHECK_HOST = 'check.everswarm.invalid';

/** True for a rule that exists only to have AWS check the targets of its group. */
export function isCheckRule({ hosts }: Pick<RuleSeen, 'hosts'>): boolean {
  return hosts.includes(CHECK_HOST);
}

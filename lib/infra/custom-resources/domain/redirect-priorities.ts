import {
  type ElasticLoadBalancingV2Client,
  paginateDescribeRules,
  type Rule,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { DeploymentError } from '../../../aws/deployment-error.ts';
import { MAX_BALANCER_RULES } from '../../../cluster/addresses/addresses.ts';

/**
 * The priority of each domain's `www` redirect rule on the load balancer. An existing rule keeps its number. A new rule
 * gets the lowest free number, and so comes before the services' wildcard rules.
 * @throws DeploymentError `UnusableDomain` if the load balancer has too few rules left; AWS's errors
 */
export async function redirectPriorities(
  client: ElasticLoadBalancingV2Client,
  ListenerArn: string,
  domains: readonly string[],
): Promise<readonly number[]> {
  const rules: Rule[] = [];
  for await (const { Rules = [] } of paginateDescribeRules({ client }, { ListenerArn })) {
    rules.push(...Rules.filter(({ IsDefault }) => IsDefault !== true));
  }
  const taken = new Set(rules.map(({ Priority }) => Number(Priority)));
  return domains.map((domain) => {
    const existingRule = rules.find((rule) => isRedirectOf(domain, rule));
    if (existingRule !== undefined) return Number(existingRule.Priority);
    // The `+ 1` is the HTTP listener's redirect to HTTPS, which also counts towards the load balancer's limit of rules.
    if (taken.size + 1 >= MAX_BALANCER_RULES) {
      throw new DeploymentError(
        'UnusableDomain',
        `The redirect of ${domain} needs a rule, ` +
          `but the load balancer has the ${MAX_BALANCER_RULES} that it can have. ` +
          'Remove `www` from a domain, or the label everswarm.host from a service.',
      );
    }
    let priority = 1;
    while (taken.has(priority)) priority += 1;
    taken.add(priority);
    return priority;
  });
}

/** Whether a rule redirects between a domain and its `www`, in either direction: CloudFormation edits it in place. */
function isRedirectOf(domain: string, { Conditions = [], Actions = [] }: Rule): boolean {
  const hosts = [
    ...Conditions.flatMap(({ HostHeaderConfig }) => HostHeaderConfig?.Values ?? []),
    ...Actions.map(({ RedirectConfig }) => RedirectConfig?.Host),
  ];
  return Actions[0]?.Type === 'redirect' && hosts.includes(domain) && hosts.includes(`www.${domain}`);
}

/** The managed policies that each cluster has for people and CI. `operate` allows all that `deploy` does. */
export type TeamPolicy = 'view' | 'deploy' | 'operate';

/** What is unknown stays a placeholder. */
export interface PolicyPlace {
  readonly cluster?: string | undefined;
  readonly region?: string | undefined;
}

/** IAM has no Regions, so the name has it. Never change it: people attach the policy by its ARN. */
export function policyName(policy: TeamPolicy, { cluster, region }: PolicyPlace = {}): string {
  return `everswarm-${cluster || '<cluster>'}-${region || '<region>'}-${policy}`;
}

/** The remedy for a denied call. The command line fills in the placeholders of errors (`lib/cli/needed-policy.ts`). */
export function askForPolicy(policy: TeamPolicy, place?: PolicyPlace): string {
  const other = policy === 'view' ? ` or ${policyName('operate', place)}` : '';
  return (
    `You need the IAM policy ${policyName(policy, place)}${other} (\`everswarm docs team\`). ` +
    "If you have it, or it doesn't exist, update the cluster with `npx cdk deploy`."
  );
}

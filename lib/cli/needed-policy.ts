import { askForPolicy, type PolicyPlace, policyName } from '../base/team-policies.ts';

/** The commands for which the cluster's IAM policy `view` is enough. */
const FOR_VIEWERS = ['status', 'doctor', 'cluster events', 'volumes'];

/**
 * The commands that a user may run with only the IAM policy `deploy`, which the cluster creates for people and CI jobs
 * that deploy apps.
 */
const FOR_DEPLOYERS = [
  ...['deploy', 'ps', 'services', 'logs', 'restart', 'remove', 'releases', 'exec', 'run', 'forward', 'docker'],
  ...['jobs', 'scale', 'rollback', 'secrets list', 'secrets export'],
];

/**
 * The uses of a command that need the IAM policy `operate`, although the policy `deploy` is enough for its other uses.
 */
const USES_THAT_NEED_OPERATE: Readonly<Record<string, string>> = {
  scale: 'For a group of machines',
  rollback: "For --restore, or for the cluster's spec",
};

const FOR_ADMINISTRATORS = ['machine shell', 'rescue restore-table', 'volumes delete', 'cluster leftovers'];

/** Says which IAM policy a command needs. This is the remedy for any call of the command that AWS denies. */
export function describeNeededPolicy(command: string): string {
  if (FOR_ADMINISTRATORS.includes(command)) {
    return "No policy of the cluster is enough for this command. Use an administrator's credentials.";
  }
  if (FOR_VIEWERS.includes(command)) return askForPolicy('view');
  if (!FOR_DEPLOYERS.includes(command)) return askForPolicy('operate');
  const operateUse = USES_THAT_NEED_OPERATE[command];
  return (
    askForPolicy('deploy') + (operateUse === undefined ? '' : ` ${operateUse}, you need ${policyName('operate')}.`)
  );
}

/**
 * Replaces the placeholders for IAM policies in an error message by the real names of this cluster's policies. If the
 * message advises the policy `deploy` but the user's command needs more than that, it gets the name of `operate`
 * instead, so that the user doesn't ask for too little.
 */
export function withPolicyNames(text: string, command: string, place: PolicyPlace): string {
  return text
    .replaceAll(policyName('view'), policyName('view', place))
    .replaceAll(policyName('deploy'), policyName(FOR_DEPLOYERS.includes(command) ? 'deploy' : 'operate', place))
    .replaceAll(policyName('operate'), policyName('operate', place));
}

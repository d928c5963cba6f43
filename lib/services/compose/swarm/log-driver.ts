import { shortList } from '../../../base/text/few.ts';
import type { Translation } from '../translation.ts';
import { fieldAt, servicesOfTree, type Tree, textOf } from '../values/tree.ts';

/**
 * Reports services that log with the driver `awslogs`. It calls AWS with the machine's role, and by default a
 * container doesn't start if that call fails. This is a note, which later plans don't repeat once the stack runs,
 * because the user's own CDK app may have added the right. Source: `New` in moby's daemon/logger/awslogs
 */
export const logDriver: Translation = {
  translate(tree) {
    const services = servicesOfTree(tree).flatMap(([name, service]) => (logsWithMachineRole(service) ? [name] : []));
    if (services.length === 0) return {};
    const note =
      `${shortList(services)}: the machines have no right to write to your log group, so the driver \`awslogs\` ` +
      'fails, and usually no task starts. Remove `logging`. With `logs: cloudwatch` in swarm.yaml, logs reach ' +
      'CloudWatch without it. To keep the driver, add the right yourself (`everswarm docs logs`)';
    return { notes: [note] };
  },
};

function logsWithMachineRole(service: Tree): boolean {
  const hasOwnCredentials = fieldAt(service, 'logging', 'options', 'awslogs-credentials-endpoint') !== undefined;
  return textOf(fieldAt(service, 'logging', 'driver')) === 'awslogs' && !hasOwnCredentials;
}

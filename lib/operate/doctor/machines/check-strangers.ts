import { shortList } from '../../../base/text/few.ts';
import type { StrangerSeen } from '../../overview/overview.ts';
import type { DoctorFacts } from '../facts.ts';
import type { CheckResult, Finding } from '../finding.ts';

const REMEDY =
  'Ask your team who joined this node. If no one did, treat it as an attack. See `everswarm docs strangers`.';

/** Reports Swarm nodes that are on no machine of the cluster. A manager among them has a vote and every secret. */
export function checkStrangers({ overview: { strangers, quorum } }: DoctorFacts): CheckResult {
  const finding = (role: StrangerSeen['role'], severity: Finding['severity'], risk: string): readonly Finding[] => {
    const nodeNames = strangers.filter((node) => node.role === role).map(({ id, what }) => `${what} (${id})`);
    if (nodeNames.length === 0) return [];
    const what = `not a machine of this cluster: ${shortList(nodeNames)}. A ${role} ${risk}`;
    return [{ check: 'strangers', severity, what, remedy: REMEDY }];
  };
  const looked = quorum.state === 'quorum';
  return {
    check: 'strangers',
    said: looked ? 'every node is on a machine of this cluster' : 'the managers have not listed the nodes',
    looked,
    findings: [
      ...finding('manager', 'error', 'can read every secret and change every service'),
      ...finding('worker', 'warning', 'gets tasks and their secrets'),
    ],
  };
}

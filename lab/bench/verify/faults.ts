// Each fault changes only the lab, so `verify:aws` learns about it in the same way as it would on AWS.
import { MINUTE } from '../../../lib/base/time.ts';
import type { Lab, LabOptions } from '../../lab.ts';
import type { AmiFlaw } from '../../machines/fleet.ts';
import { publishImage } from '../../region/ec2/images.ts';
import { arn } from '../../region/permissions/check.ts';

export interface PlantedFault extends Pick<LabOptions, 'fleet' | 'settings'> {
  /** A clause for `--help`. */
  readonly about: string;
  readonly plant: (lab: Lab) => void;
}

/** The stack waits for a broken cluster until a minute before its function's timeout, which is 15 minutes on AWS. */
const SHORT_DEPLOYMENT = { longestInvocationMilliseconds: 3 * MINUTE };

export const PLANTED_FAULTS: Readonly<Record<string, PlantedFault>> = {
  'docker-fails': {
    about: "Docker doesn't start, because the AMI's unit has a flag that collides with daemon.json",
    fleet: 'simulated',
    settings: SHORT_DEPLOYMENT,
    plant: (lab) => publishFlawedImages(lab, 'breaks-docker'),
  },
  'controller-denied': {
    about: 'each pass of the controller fails, because AWS denies ec2:DescribeInstances',
    fleet: 'simulated',
    settings: SHORT_DEPLOYMENT,
    plant: (lab) => withhold(lab, { role: /Reconcile/, action: 'ec2:DescribeInstances' }),
  },
  'rule-refused': {
    about: "AWS refuses the load balancer's rules, because the controller may not tag them",
    fleet: 'real',
    plant: (lab) =>
      withhold(lab, { role: /Reconcile/, action: 'elasticloadbalancing:AddTags', resource: /:listener-rule\// }),
  },
  'socket-refused': {
    about: 'Session Manager starts each session, but refuses its WebSocket',
    fleet: 'real',
    plant: refuseSockets,
  },
  'overlay-closed': {
    about: "the AMI's firewall drops 4789/udp, the port of overlay networks",
    fleet: 'real',
    plant: (lab) => publishFlawedImages(lab, 'drops-vxlan'),
  },
  'right-missing': {
    about: 'the policy for deploying lacks ecr:PutImage',
    fleet: 'real',
    plant: (lab) => withhold(lab, { role: /Deployer/, action: 'ecr:PutImage' }),
  },
};

interface Right {
  /** Matches the role's name, which CloudFormation derives from the logical ID. */
  readonly role: RegExp;
  readonly action: string;
  /** @default all resources */
  readonly resource?: RegExp;
}

function withhold({ services: { permissions } }: Lab, { role, action, resource = /./ }: Right): void {
  if (permissions === undefined) throw new Error(`The lab can't deny ${action}, because it checks no permissions.`);
  permissions.withhold(
    (session, check) => role.test(session.role) && check.action === action && resource.test(check.resource),
  );
}

function publishFlawedImages({ region }: Lab, flaw: AmiFlaw): void {
  const { ec2 } = region.internals;
  for (const parameter of [...ec2.publicParameters.keys()]) publishImage(ec2, parameter, flaw);
}

/**
 * We know no recording of a refused WebSocket. The body has the form in which the same service denies
 * `CreateDataChannel`. Source: https://github.com/awslabs/landing-zone-accelerator-on-aws/pull/330
 */
function refuseSockets({ region: { context, internals } }: Lab): void {
  internals.ssm.sessions.socketRefusal = (sessionId) =>
    `<AccessDeniedException>\n  <Message>User: arn:aws:iam::${context.account}:user/operator is not authorized to ` +
    `perform: ssmmessages:OpenDataChannel on resource: ${arn(context, 'ssm', `session/${sessionId}`)} ` +
    'with an explicit deny in a service control policy</Message>\n</AccessDeniedException>\n';
}

import { userIdOf } from '../credentials.ts';
import type { Directory } from '../iam/directory.ts';
import type { ServiceError } from '../protocol/service-error.ts';
import type { Region } from '../region.ts';
import type { Interceptor, PendingCall } from '../router.ts';
import { arn, type Check, type Context, type Session } from './check.ts';
import { denialOf } from './denial.ts';
import { guardEbsKeys } from './ebs-keys.ts';
import type { Profiles } from './ec2-launch.ts';
import { evaluate, type Verdict } from './evaluate.ts';
import { guardMachines } from './machines.ts';
import { ADMINISTRATOR, policiesOf } from './policies.ts';
import { checksOf } from './requests.ts';
import { assumeRoleCheck, evaluateTrust } from './trust.ts';

export interface Decision {
  readonly session: Session;
  /** The session's ARN. */
  readonly principal: string;
  readonly check: Check;
  readonly verdict: Verdict;
}

type CheckFilter = (session: Session, check: Check) => boolean;

export interface Permissions {
  /** Whether a role allows what AWS does on its behalf without an API call, e.g. writing a function's log. */
  permits(session: Session, check: Check): boolean;
  /** Whether the machine's role allows a check. A machine without a role may do nothing. */
  permitsInstance(instanceId: string, check: Check): boolean;
  /** Calls the listener for every decision of IAM. Returns a function that removes the listener. */
  listen(listener: (decision: Decision) => void): () => void;
  /** Denies the matching checks as if no policy allowed them. Returns a function that gives the right back. */
  withhold(matches: CheckFilter): () => void;
  /** Stops checking permissions. */
  disable(): void;
}

/**
 * Checks each call of a function or machine against the current identity policies of its role. Callers with other
 * credentials are administrators.
 *
 * Trust policies count for all callers. It evaluates no other resource policy: Lambda checks those of functions itself,
 * and the lab ignores those of queues and buckets.
 */
export function enforcePermissions(region: Region, directory: Directory): Permissions {
  const { context, internals: inside } = region;
  const listeners = new Set<(decision: Decision) => void>();
  const withheld = new Set<CheckFilter>();
  const profiles: Profiles = {
    roleArnOf: (name) => directory.profiles().find((profile) => profile.name === name)?.role?.arn,
  };

  const arnOf = ({ role, name }: Session): string => `arn:aws:sts::${context.account}:assumed-role/${role}/${name}`;

  function decide(session: Session, check: Check): Decision {
    const principal = arnOf(session);
    const isWithheld = [...withheld].some((matches) => matches(session, check));
    const policies = isWithheld ? [] : policiesOf(directory, session.role);
    const verdict = evaluate(policies, principal, check, facts(session));
    const decision = { session, principal, check, verdict };
    for (const listener of listeners) listener(decision);
    return decision;
  }

  /** Returns the condition keys that every call has. */
  function facts({ role, name, kind }: Session): Context {
    const path = directory.roles().find((one) => one.name === role)?.path ?? '/';
    return {
      'aws:CurrentTime': new Date(context.clock.now()).toISOString(),
      'aws:PrincipalAccount': context.account,
      'aws:PrincipalArn': `arn:aws:iam::${context.account}:role${path}${role}`,
      'aws:PrincipalType': 'AssumedRole',
      'aws:RequestedRegion': context.region,
      // The lab uses plain HTTP, but the real endpoints use HTTPS.
      'aws:SecureTransport': 'true',
      'aws:userid': userIdOf({ role, name }),
      ...(kind === 'instance' && { 'ec2:SourceInstanceARN': arn(context, 'ec2', `instance/${name}`) }),
    };
  }

  /** Evaluates all checks so that listeners receive each decision. Returns the first refusal. */
  function refusal(call: PendingCall): ReturnType<Interceptor> {
    const session = call.principal && sessionOf(call.principal);
    if (call.service === 'sts' && call.action === 'AssumeRole') return distrust(session, call.request.body);
    if (session === undefined) return undefined;
    const decisions = checksOf(inside, profiles, call).map((check) => decide(session, check));
    const denied = decisions.find(({ verdict }) => verdict !== 'allowed');
    return denied && denialOf(call.service, denied);
  }

  async function distrust(session: Session | undefined, body: string): Promise<ServiceError | undefined> {
    const check = assumeRoleCheck(body);
    const caller =
      session === undefined
        ? { principal: `arn:aws:iam::${context.account}:user/operator`, policies: [ADMINISTRATOR], facts: {} }
        : { principal: arnOf(session), policies: policiesOf(directory, session.role), facts: facts(session) };
    const decision = { principal: caller.principal, check, verdict: await evaluateTrust(directory, caller, check) };
    if (session !== undefined) for (const listener of listeners) listener({ ...decision, session });
    return decision.verdict === 'allowed' ? undefined : denialOf('sts', decision);
  }

  const permits = (session: Session, check: Check): boolean => decide(session, check).verdict === 'allowed';
  const permitsInstance = (instanceId: string, check: Check): boolean => {
    const role = region.host.metadata(instanceId)?.role;
    return role !== undefined && permits({ kind: 'instance', name: instanceId, role }, check);
  };
  const permitsCaller = ({ principal }: PendingCall, check: Check): boolean => {
    const session = principal && sessionOf(principal);
    return session === undefined || permits(session, check);
  };
  const lifting = [
    region.intercept(refusal),
    guardMachines(inside.ssm, permitsInstance),
    guardEbsKeys(region, permitsCaller),
  ];
  return {
    permits,
    permitsInstance,
    listen(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    withhold(matches) {
      withheld.add(matches);
      return () => withheld.delete(matches);
    },
    disable() {
      for (const lift of lifting) lift();
    },
  };
}

function sessionOf({ kind, name, role }: NonNullable<PendingCall['principal']>): Session | undefined {
  return kind === 'user' || role === undefined ? undefined : { kind, name, role };
}

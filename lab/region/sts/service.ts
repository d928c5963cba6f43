import { accessKeyOf, type CredentialBook, type Principal } from '../credentials.ts';
import type { Directory, Role } from '../iam/directory.ts';
import { uuid } from '../ids.ts';
import { queryService, required } from '../protocol/query-service.ts';
import { ServiceError } from '../protocol/service-error.ts';
import type { RegionContext, Service } from '../service.ts';

export interface StsParts {
  readonly credentials: CredentialBook;
  readonly roles: Pick<Directory, 'roles'>;
  /** Sessions end this early, so that a short run sees renewals. @default when they end on AWS */
  readonly longestMilliseconds?: number;
}

interface Session {
  readonly arn: string;
  readonly userId: string;
}

/**
 * STS, for GetCallerIdentity and AssumeRole. `../permissions` checks the trust policy. A session has the rights of its
 * role. Those of the CDK's bootstrap stack may do everything, because the lab doesn't have their managed policies.
 */
export function createStsService(context: RegionContext, parts: StsParts): Service {
  const { credentials, roles, longestMilliseconds = Number.POSITIVE_INFINITY } = parts;
  const sessions = new Map<string, Session>();
  return queryService({
    name: 'sts',
    namespace: 'https://sts.amazonaws.com/doc/2011-06-15/',
    context,
    requestId: () => uuid(context.random),
    operations: {
      GetCallerIdentity(_input, request) {
        const session = sessions.get(accessKeyOf(request) ?? '');
        return {
          Arn: session?.arn ?? `arn:aws:iam::${context.account}:user/operator`,
          UserId: session?.userId ?? context.account,
          Account: context.account,
        };
      },
      AssumeRole(input, request) {
        const name = required(input, 'RoleSessionName');
        if (!/^[\w+=,.@-]{2,64}$/.test(name)) throw invalid(`Value '${name}' at 'roleSessionName' is not allowed.`);
        const role = assumableRole(required(input, 'RoleArn'), roles);
        const caller = credentials.find(accessKeyOf(request) ?? '')?.principal;
        const seconds = Number(input.get('DurationSeconds') ?? 3600);
        checkDuration(seconds, role, caller);
        const principal: Principal =
          caller?.role === undefined && role.name.startsWith('cdk-')
            ? { kind: 'user', name: `${role.name}/${name}`, role: undefined }
            : { kind: 'session', name, role: role.name };
        const issued = credentials.issue(principal, Math.min(seconds * 1000, longestMilliseconds));
        const session = {
          arn: `arn:aws:sts::${context.account}:assumed-role/${role.name}/${name}`,
          userId: `${role.id}:${name}`,
        };
        sessions.set(issued.accessKeyId, session);
        return {
          Credentials: {
            AccessKeyId: issued.accessKeyId,
            SecretAccessKey: issued.secretAccessKey,
            SessionToken: issued.sessionToken,
            Expiration: new Date(issued.expiresAt).toISOString(),
          },
          AssumedRoleUser: { Arn: session.arn, AssumedRoleId: session.userId },
        };
      },
    },
  });
}

/**
 * A role that assumes another one gets an hour, but an instance's role doesn't count as such a chain. Sources: STS API
 * Reference, `DurationSeconds`, and the IAM User Guide, "Roles terms and concepts".
 */
function checkDuration(seconds: number, role: Role, caller: Principal | undefined): void {
  if (!(seconds >= 900)) throw invalid(`Value '${seconds}' at 'durationSeconds' must be 900 or more.`);
  if (seconds > 3600 && caller?.role !== undefined && caller.kind !== 'instance')
    throw invalid('The requested DurationSeconds exceeds the 1 hour session limit for roles assumed by role chaining.');
  if (seconds > role.maxSessionSeconds)
    throw invalid('The requested DurationSeconds exceeds the MaxSessionDuration set for this role.');
}

function invalid(message: string): ServiceError {
  return new ServiceError('ValidationError', message);
}

/** @throws ServiceError `AccessDenied` when no role has this ARN, including its path */
function assumableRole(arn: string, directory: StsParts['roles']): Role {
  const role = directory.roles().find((one) => one.arn === arn);
  if (role !== undefined) return role;
  throw new ServiceError('AccessDenied', `not authorized to perform: sts:AssumeRole on resource: ${arn}`, 403);
}

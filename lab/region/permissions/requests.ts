import { z } from 'zod';
import { providerArn } from '../iam/providers.ts';
import { parseJsonObject } from '../protocol/json-service.ts';
import type { RegionInternals } from '../region.ts';
import type { PendingCall } from '../router.ts';
import { secretArn } from '../secrets-manager/service.ts';
import { balancerChecks } from './balancer.ts';
import { type Check, checkWithoutResource } from './check.ts';
import { cloudformationChecks } from './cloudformation.ts';
import { acmChecks, route53Checks } from './domains.ts';
import { dynamodbChecks } from './dynamodb.ts';
import { ec2Checks } from './ec2.ts';
import type { Profiles } from './ec2-launch.ts';
import { ecrChecks } from './ecr.ts';
import { eventsChecks } from './events.ts';
import { lambdaChecks } from './lambda.ts';
import { logsChecks } from './logs.ts';
import { s3Checks } from './s3.ts';
import { snsChecks } from './sns.ts';
import { ssmChecks } from './ssm.ts';

/** Calls that need no permission. Source: STS API Reference, `GetCallerIdentity`: "No permissions are required". */
const FREE = new Set(['sts:GetCallerIdentity']);

/**
 * Returns the checks for a call. Services that this project's roles never call are checked without resources, so only
 * `*` allows them.
 *
 * @throws ServiceError for an invalid request
 */
export function checksOf(inside: RegionInternals, profiles: Profiles, call: PendingCall): readonly Check[] {
  const { service, action, request } = call;
  const { context } = inside.ec2;
  if (FREE.has(`${service}:${action}`)) return [];
  switch (service) {
    case 'ec2':
      return ec2Checks(inside.ec2, profiles, action, request.body);
    case 'ssm':
      return ssmChecks(inside.ssm, action, request.body);
    case 'dynamodb':
      return dynamodbChecks(context, action, request.body);
    case 'acm':
      return acmChecks(action, request.body);
    case 'route53':
      return route53Checks(request);
    case 'cloudformation':
      return cloudformationChecks(context, action, request.body);
    case 'elasticloadbalancing':
      return balancerChecks(inside.balancer, action, request.body);
    case 'ecr':
      return ecrChecks(context, action, request.body);
    case 'events':
      return eventsChecks(context, action, request.body);
    case 'lambda':
      return lambdaChecks(context, request);
    case 's3':
      return s3Checks(request);
    case 'logs':
      return logsChecks(context, action, request.body);
    case 'sns':
      return snsChecks(action, request.body);
    case 'monitoring': {
      const name = action === 'GetDashboard' ? parseJsonObject(request.body)['DashboardName'] : undefined;
      const resource = name === undefined ? '*' : `arn:aws:cloudwatch::${context.account}:dashboard/${name}`;
      return [{ action: `cloudwatch:${action}`, resource, context: {} }];
    }
    case 'iam': {
      const input = new URLSearchParams(request.body);
      const url = input.get('Url');
      const provider = url === null ? input.get('OpenIDConnectProviderArn') : providerArn(context.account, url);
      return [{ action: `iam:${action}`, resource: provider ?? '*', context: {} }];
    }
    case 'secretsmanager': {
      const named = z.object({
        SecretId: z.string().catch(''),
        Name: z.string().catch(''),
        Tags: z.unknown().optional(),
      });
      const { SecretId, Name, Tags } = named.parse(parseJsonObject(request.body));
      const resource = secretArn(context, SecretId || Name);
      const actions = action === 'CreateSecret' && Tags !== undefined ? [action, 'TagResource'] : [action];
      return actions.map((one) => ({ action: `secretsmanager:${one}`, resource, context: {} }));
    }
    default:
      return [checkWithoutResource(`${service}:${action}`)];
  }
}

import { uuid } from '../ids.ts';
import { queryService } from '../protocol/query-service.ts';
import type { RegionContext, Service } from '../service.ts';
import { createDirectory, type Directory } from './directory.ts';
import { managedPolicyOperations } from './managed-policies.ts';
import { peopleOperations } from './people.ts';
import { profileOperations } from './profiles.ts';
import { providerOperations } from './providers.ts';
import { roleOperations } from './roles.ts';

export interface IamService extends Service {
  readonly directory: Directory;
}

/** IAM's roles, users, groups, providers, policies and instance profiles. `../permissions` evaluates the policies. */
export function createIamService(context: RegionContext): IamService {
  const directory = createDirectory(context);
  const service = queryService({
    name: 'iam',
    namespace: 'https://iam.amazonaws.com/doc/2010-05-08/',
    context,
    requestId: () => uuid(context.random),
    operations: {
      ...roleOperations(directory),
      ...peopleOperations(directory, 'user'),
      ...peopleOperations(directory, 'group'),
      ...providerOperations(context.account),
      ...managedPolicyOperations(directory),
      ...profileOperations(directory),
    },
  });
  return { ...service, directory };
}

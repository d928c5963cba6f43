import { shortList } from '../../base/text/few.ts';
import { OperateError } from '../../operate/errors.ts';
import { architectureOf } from '../../spec/groups/instance-type.ts';
import { imageOf } from '../docker/service-spec.ts';
import type { ClusterAccess } from '../model/tools.ts';
import { readState, type StoredService } from '../swarm/manager.ts';
import { withSession } from '../swarm/session.ts';

const DOCKER_ARCHITECTURES = { arm64: ['arm64', 'aarch64'], x86_64: ['amd64', 'x86_64'] };

/**
 * Refuses an instance type if services run images that `deploy` did not build for that type's processor (ARM or x86).
 * @throws OperateError `OtherProcessor`; as `withSession`
 */
export async function refuseOtherProcessor(access: ClusterAccess, instanceType: string): Promise<void> {
  const uri = (await access.findRepository?.())?.uri;
  if (uri === undefined) return;
  const { services } = await withSession(access.operator, (session) => readState(session));
  const incompatibleServices = findServicesBuiltForOtherProcessor(instanceType, services, uri);
  if (incompatibleServices.length === 0) return;
  const architecture = architectureOf(instanceType);
  const images = `the images of these services were not built for that processor: ${shortList(incompatibleServices)}`;
  throw new OperateError(
    'OtherProcessor',
    `${instanceType} has another processor (${architecture}), and ${images}`,
    'Choose an instance type with the current processor. Or remove the stacks of these services, replace the ' +
      'machine, and deploy the stacks again. Their volumes are kept.',
  );
}

/**
 * The names of the services whose image comes from the repository `uri`, and is not known to run on the instance type.
 */
export function findServicesBuiltForOtherProcessor(
  instanceType: string,
  services: readonly Pick<StoredService, 'Spec'>[],
  uri: string,
): readonly string[] {
  const names = DOCKER_ARCHITECTURES[architectureOf(instanceType)];
  return services.flatMap(({ Spec: spec }) => {
    const isBuilt = [':', '@'].some((mark) => imageOf(spec).startsWith(uri + mark));
    const fits = spec.TaskTemplate?.Placement?.Platforms?.some(({ Architecture }) =>
      names.includes(Architecture ?? ''),
    );
    return isBuilt && fits !== true ? [spec.Name ?? imageOf(spec)] : [];
  });
}

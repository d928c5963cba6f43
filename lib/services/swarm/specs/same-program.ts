import { isDeepStrictEqual } from 'node:util';
import { parseImageName } from '../../docker/image-name.ts';
import { startWordsOf } from '../../docker/server-command.ts';
import { containerOf, imageOf, mountsOf, type ServiceSpec } from '../../docker/service-spec.ts';

/**
 * Whether two services run the same program, as a renamed service and its old self do. The tags may differ, because a
 * rename often comes with a new version, and all images that `deploy` builds share one repository.
 */
export function runsSameProgram(one: ServiceSpec, other: ServiceSpec): boolean {
  const { variables = [], ...program } = describeProgram(one);
  const { variables: otherVariables = [], ...otherProgram } = describeProgram(other);
  const [first, second] = [new Set(variables), new Set(otherVariables)];
  // A new version often adds or drops a variable. But a service without variables resembles no service that has some.
  const isExtended = !first.isDisjointFrom(second) && (first.isSubsetOf(second) || first.isSupersetOf(second));
  return isDeepStrictEqual(program, otherProgram) && (isExtended || first.size + second.size === 0);
}

function describeProgram(spec: ServiceSpec) {
  const { repository } = parseImageName(imageOf(spec));
  const { entrypoint, command } = startWordsOf(spec);
  const words = [...entrypoint, ...command];
  if (words.length > 0) return { repository, words };
  // Without a command, only the settings tell two uses of an image apart, such as two web servers.
  const variables = containerOf(spec).Env ?? [];
  return { repository, variables, volumes: mountsOf(spec).map(({ Source, Target }) => `${Source}:${Target}`) };
}

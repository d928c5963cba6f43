import { SpecError } from '../../../spec/error.ts';
import { readBuilds } from '../../compose/build/read-builds.ts';
import type { LocalFiles } from '../../compose/local-files.ts';
import { readBuildEvidence } from '../../compose/mounts/evidence/built.ts';
import { findKnownImage } from '../../compose/mounts/unnamed/known-images.ts';
import { proxyFiles } from '../../compose/proxies/settings-files.ts';
import { labelFiles } from '../../compose/swarm/label-files.ts';
import { translateAll } from '../../compose/translation.ts';
import type { TreeFields } from '../../compose/values/tree.ts';
import { environments } from '../../compose/variables/env-reading.ts';
import { deriveServiceFacts, type ServiceFacts } from '../../compose/visitors/service-facts.ts';

/**
 * Reads the facts about all services as `config` sees them, which includes the files that can declare a proxy's routes:
 * the proxy's own settings, each `label_file` and each `env_file`.
 */
export async function readServiceFacts(project: TreeFields, files: LocalFiles): Promise<readonly ServiceFacts[]> {
  const input = { tree: project, stack: '' };
  const { tree, results } = await translateAll([readBuilds, labelFiles, proxyFiles, environments], input, files).catch(
    // `init` also works in a project with mistakes, which `config` reports.
    (error: unknown) => {
      if (!(error instanceof SpecError)) throw error;
      return translateAll([readBuilds, proxyFiles], input, files);
    },
  );
  const built = await readBuildEvidence(results.builds, [...(results.builds?.keys() ?? [])], files);
  return deriveServiceFacts(tree, results.proxyFiles).map((service) => {
    const image = built.get(service.name)?.image;
    return {
      ...service,
      isBuiltWithoutVolume: image?.volumes.length === 0 && findKnownImage(image.base) === undefined,
    };
  });
}

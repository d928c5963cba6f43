import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { specFile } from '../../../../lib/cli/init/spec-file.ts';
import { warnOfKeptLineEnds, withDeployedLineEnds } from '../../../../lib/spec/flavors/deployed-line-ends.ts';
import { readSpec } from '../../../../lib/spec/flavors/read-spec.ts';
import { createGitProject } from '../../../support/git-project.ts';

it("the line ends of a checkout don't replace the machines of a flavor, but an edit does", async () => {
  using project = createGitProject({
    'swarm.yaml': specFile({ name: 'shop', processor: 'arm64', machines: 1, flavor: './own' }),
    'own/flavor.yaml': 'files: { /etc/own.conf: own.conf }\nsetup:\n  - |\n    true\n    true\n',
    'own/own.conf': 'a\n{{> more}}\n',
    'own/more': 'b\n',
  });
  const read = ({ folder }: { readonly folder: string }) => readSpec(join(folder, 'swarm.yaml'));
  const spec = await read(project.linux);
  assert.deepEqual(await read(project.windows), spec);

  rmSync(join(project.windows.folder, '.git'), { recursive: true });
  const deployed = await read(project.windows);
  assert.deepEqual(withDeployedLineEnds(spec, deployed), deployed);
  assert.equal(warnOfKeptLineEnds(spec, deployed).length, 1);

  project.linux.write('own/more', 'c\n');
  const edited = await read(project.linux);
  assert.deepEqual(withDeployedLineEnds(edited, deployed), edited);
});

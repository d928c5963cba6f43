import assert from 'node:assert/strict';
import { it } from 'node:test';
import { describeFilesKeptOutOfImages } from '../../../../lib/cli/init/project-files.ts';

it('init offers env_file when it takes .env out of the image', () => {
  const written = [{ path: '.dockerignore', before: '', after: 'key.txt\n.env\n' }];
  const notes = describeFilesKeptOutOfImages(written, new Map([['.dockerignore', ['key.txt', '.env']]]), () => true);
  assert.match(notes.join(), /reads .env while it runs.*`env_file: .env`.*A build that reads the file.*`build.args`/);
});

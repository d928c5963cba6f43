import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { project } from './project.ts';

const filesWith = (args = 'A: b', declarations = '') => ({
  'compose.yaml': `services:\n  web:\n    env_file: .env\n    build:\n      context: .\n      args:\n        ${args}\n`,
  Dockerfile: `FROM node AS build\nCOPY . /src\n${declarations}\nFROM node\nCOPY --from=build /src/.next/standalone /app`,
  'next.config.js': '',
  '.env': 'NEXT_PUBLIC_URL=/api\nAUTH_SECRET=made-up-4711\nNEXT_PUBLIC_DB=postgres://shop:made-up@db/shop',
});

describe('init, for a file with public values and secrets that Next.js copies into the image', () => {
  it('keeps the file, and prints the lines that end the refusal', async () => {
    const first = await project(filesWith());
    const { said } = await first.init('--yes');
    assert.doesNotMatch(first.read('.dockerignore'), /\.env/);
    assert.match(said, /`deploy` refuses to build web with \.env/);
    assert.doesNotMatch(said, /made-up|AUTH_SECRET|NEXT_PUBLIC_DB/);

    const edited = await project(filesWith(/args:\s+(\w+: \S+)/.exec(said)?.[1], /ARG \w+/.exec(said)?.[0]));
    assert.doesNotMatch((await edited.init('--yes')).said, /refuses/);
    assert.match(edited.read('.dockerignore'), /^\.env$/m);
    const { exit, notes } = await edited.cli.run('config', '-f', `${edited.folder}/compose.yaml`);
    assert.equal(exit, 0);
    assert.doesNotMatch(notes.join(' '), /standalone/);
  });

  it('announces no refusal if a line sends the file', async () => {
    const files = filesWith();
    const { init } = await project({ ...files, 'compose.yaml': `${files['compose.yaml']}x-everswarm .env: send\n` });
    assert.doesNotMatch((await init('--yes')).said, /refuses/);
  });
});

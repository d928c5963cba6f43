import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { codeBlocksIn } from './code-blocks.ts';

const PAGE = 'docs/apps/frameworks.md';
/** The page's headings, each with the project of `npm run judge:apps` that runs its recipe. */
const PROJECTS = {
  'A Next.js or Vite frontend': 'vite',
  'Laravel behind nginx': 'laravel',
  'Rails with PostgreSQL': 'rails',
  'socket.io with replicas': 'socket-io',
};
/** A whole file begins with a comment that has only its path. */
const WHOLE_FILE = /^(?:#|\/\/) (\S+)\n(.*)$/s;

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');

describe('the recipes for frameworks', () => {
  const sections = read(PAGE).split(/^##+ /m);

  for (const [heading, project] of Object.entries(PROJECTS)) {
    it(`show under "${heading}" the files that the judge runs`, () => {
      const section = sections.find((text) => text.startsWith(`${heading}\n`)) ?? '';
      const files = codeBlocksIn(PAGE, section).flatMap(({ text }) => {
        const [, path, content] = WHOLE_FILE.exec(text) ?? [];
        return path === undefined ? [] : [{ path: path === '.env' ? '.env.example' : path, content }];
      });
      assert.ok(files.some(({ path }) => path === 'compose.yaml'));
      for (const { path, content } of files)
        assert.equal(`${content}\n`, read(`lab/bench/apps/projects/${project}/${path}`), path);
    });
  }
});

import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { DataRisk } from '../../../../../lib/services/rules/data/at-risk.ts';
import { listDataSaves } from '../../../../../lib/services/rules/data/saves.ts';

it('a saved folder with code returns to its path only if it has a database', () => {
  const code = { file: 'main.js', usedPaths: [] };
  const risk = (path: string, more: Partial<DataRisk>): DataRisk => ({
    ...{ path, file: `${path}/1`, parts: [path], place: '/', isGuarded: true, isDatabase: false },
    ...more,
  });
  const risks = [risk('/app', { code }), risk('/db', { code, isDatabase: true }), risk('/uploads', {})];
  const ending = { service: {}, next: undefined, keepsContainer: false };
  const [save] = listDataSaves(ending, [{ machine: 'i-1', id: 'c1', container: undefined }], () => risks);
  assert.deepEqual([save?.paths, save?.pathsWithCode], [['/app', '/db', '/uploads'], ['/app']]);
});

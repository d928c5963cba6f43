// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are references of Compose

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { VARIABLES_LABEL } from '../../../../../lib/base/names.ts';
import { labelsIn } from '../../../../../lib/services/compose/labels.ts';
import { splitCommandWords } from '../../../../../lib/services/compose/values/command-words.ts';
import { fieldAt, fieldsOf, type Tree, textOf, textsOf } from '../../../../../lib/services/compose/values/tree.ts';
import { imageOf, type ServiceSpec, withValue } from '../../../../../lib/services/docker/service-spec.ts';
import { checkLostValues } from '../../../../../lib/services/rules/accidents/lost-values.ts';
import { listOwnedDisks } from '../../../../../lib/services/rules/inventory/owned-disks.ts';
import { recordVariables } from '../../../../../lib/services/rules/settings/record-variables.ts';
import { compareSpecs } from '../../../../../lib/services/swarm/specs/compare-specs.ts';
import { contextWith, messagesOf } from '../../plan-input.ts';
import { bundleOf, type StackFolder } from '../../samples.ts';

interface Files extends StackFolder {
  /** The fields of the service. */
  readonly web: string;
  readonly top?: string;
  /** @default it is built, if it has sources */
  readonly isBuilt?: false;
}

function wordsOf(command: Tree | undefined): readonly string[] {
  const split = splitCommandWords(textOf(command) ?? '');
  return 'words' in split ? split.words : textsOf(command);
}

/**
 * Plans the files with what Docker would make of them. No release has recorded where the variables came from, as after
 * Everswarm 0.7.0. `test/sim/deploys/edits/accidents.test.ts` has the exceptions that need such a record.
 */
async function deploy({ web, top = '', isBuilt, ...folder }: Files, current?: ServiceSpec) {
  const { tree, problems, ...bundle } = await bundleOf(`services: { web: { image: a, ${web} } }\n${top}`, folder);
  assert.deepEqual(problems.all, []);
  const entry = fieldAt(tree, 'services', 'web');
  const pairs = (all: ReadonlyMap<string, Tree>) => [...all].map(([name, value]) => [name, textOf(value)] as const);
  const ContainerSpec = {
    Image: isBuilt === false ? imageOf(current) : JSON.stringify(bundle.results.builds?.get('web')?.recipe ?? 'a'),
    Env: pairs(fieldsOf(fieldAt(entry, 'environment'))).map((pair) => pair.filter((it) => it !== undefined).join('=')),
    Labels: Object.fromEntries(pairs(labelsIn(fieldAt(entry, 'labels'))).map(([name, value]) => [name, value ?? ''])),
    Args: wordsOf(fieldAt(entry, 'command')),
    Command: wordsOf(fieldAt(entry, 'entrypoint')),
    Healthcheck: { Test: textsOf(fieldAt(entry, 'healthcheck', 'test')) },
    Configs: [...fieldsOf(fieldAt(tree, 'configs')).values()].map((one) => ({
      ConfigName: textOf(fieldAt(one, 'name')) ?? '',
    })),
  };
  const service = { name: 'web', spec: { TaskTemplate: { ContainerSpec } }, current, entry };
  const results = { ...bundle.results, built: new Set(isBuilt === false ? [] : bundle.results.builds?.keys()) };
  const around = contextWith({ tree, results, planned: [service] });
  const { spec = {} } = recordVariables(service, around);
  const differences = compareSpecs(current ?? {}, spec, new Map());
  const change = { id: 'web', kind: 'service', verb: 'change', name: 'web', spec, lines: [], base: '' } as const;
  const changes = [{ ...change, differences }];
  const findings = checkLostValues({ ...around, changes, owned: listOwnedDisks(around) });
  const { problems: refused, warnings } = messagesOf(findings);
  return {
    spec,
    warnings,
    refusals: refused.map(({ path, found, remedy }) => `${path.slice(2).join('.')} ${found}. ${remedy}`),
  };
}

const SECRET = 'hunter2';
const SET = { environment: { PW: SECRET } };
const withoutNote = (spec: ServiceSpec): ServiceSpec => withValue(spec, ['Labels', VARIABLES_LABEL], undefined);
const BLANK: readonly Record<string, string>[] = [{}, { PW: '' }];
const AS_COMPOSE = 'x-everswarm: { env_file: compose }';

/** The running spec shows the loss. */
const IN_SPEC: Readonly<Record<string, Files>> = {
  'a mapping': { web: 'environment: { A: "${PW}" }' },
  'a list': { web: 'environment: [A=$PW]' },
  'a name alone': { web: 'environment: [PW]' },
  'a key without a value': { web: 'environment: { PW: }' },
  'a URL': { web: 'environment: ["URL=postgres://shop:${PW}@db/shop"]' },
  'the default of another variable': { web: 'environment: { A: "${OTHER:-${PW}}" }' },
  'a line of .env': { web: 'environment: [URL]', files: { '.env': 'A=shop:${PW}\nURL=x://${A}@db' } },
  'a name alone in an env_file': { web: 'env_file: a.env', files: { 'a.env': 'PW\nB=1' } },
  "the same in Compose's reading": { web: 'env_file: a.env', files: { 'a.env': 'PW\nB=1' }, top: AS_COMPOSE },
  'a reference in an env_file': { web: 'env_file: a.env', files: { 'a.env': 'A="x:${PW}@db"' }, top: AS_COMPOSE },
  'the words of a command': { web: 'command: [redis, --requirepass, "${PW}", --save]' },
  'a command line': { web: `command: "redis --requirepass '$PW'"` },
  'an entrypoint': { web: 'entrypoint: "run -p $PW"' },
  'a health check': { web: 'healthcheck: { test: [CMD, ping, "-p$PW"] }' },
  'a label': { web: 'labels: ["auth=admin:$PW"]' },
  'a later file': {
    web: 'labels: [a=b]',
    paths: ['compose.yaml', 'b.yaml'],
    files: { 'b.yaml': 'services: { web: { labels: [auth=$PW] } }' },
  },
};
/** Only the service's label shows it. */
const BEHIND_NAMES: Readonly<Record<string, Files>> = {
  "a build's argument": { web: 'build: { args: { A: "${PW}" } }' },
  "a build's argument without a value": { web: 'build: { args: [PW] }' },
  "a config's content": { web: 'configs: [c]', top: 'configs: { c: { content: "password $PW" } }' },
};

describe('a running service whose variable is unset or empty', () => {
  for (const [name, files] of Object.entries({ ...IN_SPEC, ...BEHIND_NAMES })) {
    it(`keeps its value in ${name}`, async () => {
      const { spec } = await deploy({ ...files, ...SET });
      assert.ok(!JSON.stringify(spec.Labels ?? {}).includes(SECRET));
      for (const environment of BLANK) {
        const [now, earlier] = [
          await deploy({ ...files, environment }, spec),
          await deploy({ ...files, environment }, withoutNote(spec)),
        ];
        assert.equal(now.refusals.length, 1);
        assert.match(now.refusals.join(), /To remove the value on purpose/);
        if (name in IN_SPEC) assert.deepEqual(earlier.refusals, now.refusals);
        else assert.deepEqual([earlier.refusals, earlier.warnings.length], [[], 1]);
        assert.ok(!JSON.stringify([now.refusals, now.warnings, earlier.warnings]).includes(SECRET));
      }
    });

    it(`deploys if it never had one in ${name}, or gets another`, async () => {
      const { spec, refusals } = await deploy(files);
      const other = await deploy({ ...files, environment: { PW: 'hunt' } }, (await deploy({ ...files, ...SET })).spec);
      const again = [await deploy(files, spec), await deploy(files, withoutNote(spec)), other];
      assert.deepEqual([...refusals, ...again.flatMap((one) => [...one.refusals, ...one.warnings])], []);
    });
  }

  const after = async (before: Files, files: Files, change = (spec: ServiceSpec) => spec) =>
    await deploy(files, change((await deploy(before)).spec));

  it('says what is missing, and how to remove a value on purpose', async () => {
    const web = 'environment: { A: "${PW}" }';
    assert.deepEqual((await after({ web, ...SET }, { web })).refusals, [
      'environment.A needs the variable PW, which has no value, while the running service has one. ' +
        'PW=… before the command, in .env or in the stored secrets. ' +
        'To remove the value on purpose, add `--skip PW` to the command',
    ]);
    for (const meant of ['environment: { A: "" }', '']) {
      for (const environment of BLANK) {
        const { refusals, warnings } = await after({ web, ...SET }, { web: meant, environment });
        assert.deepEqual([refusals, warnings], [[], []], meant);
      }
    }
  });

  it('keeps the secret of a build', async () => {
    const files = { web: 'build: { secrets: [s] }', top: 'secrets: { s: { environment: PW } }' };
    const { refusals } = await after({ ...files, ...SET }, { ...files, environment: { PW: '' } });
    assert.match(refusals.join(), /^build.secrets.0 needs the variable PW, which is empty, while the running image/);
  });

  it('remembers the variables of its image through a deployment without a build', async () => {
    const web = 'build: { args: [PW] }';
    const { spec, refusals } = await after({ web, ...SET }, { web, isBuilt: false });
    assert.deepEqual([refusals.length, (await deploy({ web }, spec)).refusals.length], [0, 1]);
  });

  it('keeps a value that a script has left out of an env_file', async () => {
    const withFile = (text: string | undefined, top = ''): Files => ({
      web: 'env_file: [{ path: a.env, required: false }]',
      files: text === undefined ? {} : { 'a.env': text },
      top,
    });
    for (const top of ['x-everswarm: { env_file: literal }', AS_COMPOSE]) {
      const refusals = async (text?: string) =>
        (await after(withFile('A=1\r\nPW="x"', top), withFile(text, top))).refusals.join();
      for (const line of ['PW=', 'PW=""']) assert.match(await refusals(`A=1\r\n${line}\r\n`), /PW is empty in a.env/);
      for (const text of [undefined, '\n'])
        assert.match(await refusals(text), /needs a.env, which is missing or empty/);
    }
    const deleted = await after(withFile('A=1\nPW=x'), withFile('A=1'));
    assert.deepEqual(deleted.refusals, []);
    assert.deepEqual(deleted.warnings, ["web loses PW. If you don't mean that, check its env_file"]);
  });

  it('never names a reference in a file of variables, which may be the end of a password', async () => {
    const files = (line: string) => ({ web: 'env_file: a.env', files: { 'a.env': line }, top: AS_COMPOSE });
    const { spec, refusals } = await after(files("A='pa$sword'"), files('A=pa$sword'));
    assert.equal(refusals.length, 1);
    assert.doesNotMatch(JSON.stringify([spec.Labels, refusals]), /sword/);
  });

  it("doesn't get its default, but may get another default", async () => {
    const web = 'environment: { A: "${PW:-dev}" }';
    assert.match(
      (await after({ web, ...SET }, { web })).refusals.join(),
      /loses the value of PW, and gets its default/,
    );
    assert.deepEqual((await after({ web }, { web: web.replace('dev', 'test') })).refusals, []);
  });

  it('keeps its value also if the text around it changes', async () => {
    const url = (text: string) => ({ web: `environment: { URL: "${text}" }` });
    const before = { ...url('pg://shop:${PW}@db/one'), ...SET };
    assert.equal((await after(before, url('mysql://other:${PW}@rds/two'))).refusals.length, 1);
    assert.equal((await after(before, url('pg://shop:${PW}@db/two'), withoutNote)).refusals.length, 1);
    assert.equal((await after(url('pg://shop:typed@db/one'), url('pg://shop:${PW}@db/one'))).refusals.length, 1);
  });

  it('may lose other words of a command whose variable never had a value', async () => {
    const before = { web: 'command: "app $OPTIONS --port 80 --verbose"' };
    assert.deepEqual((await after(before, { web: 'command: "app $OPTIONS --port 80"' }, withoutNote)).refusals, []);
    assert.deepEqual((await after(before, { web: 'command: "app $OPTIONS"' })).refusals, []);
  });

  it('gets no update only for its label', async () => {
    const { spec } = await deploy({ web: 'environment: [PW]', ...SET });
    assert.equal(spec.Labels?.[VARIABLES_LABEL], '{"PW":true}');
    assert.deepEqual(compareSpecs(withoutNote(spec), spec, new Map()), []);
  });

  it('is refused exactly if a variable of an unchanged text loses its value', async () => {
    const text = fc.array(fc.constantFrom('${A}', '${B}', '${C:-}', ':', '@db', 'a', ' '), { maxLength: 6 });
    const value = fc.constantFrom('', 'a', 'xy:', '@db');
    const variables = fc.record({ A: value, B: value, C: value }, { requiredKeys: [] });
    await fc.assert(
      fc.property(text, variables, fc.subarray(['A', 'B', 'C'] as const), async (parts, had, gone) => {
        const web = `environment: { X: "${parts.join('')}" }`;
        const environment = { ...had, ...Object.fromEntries(gone.map((name) => [name, ''])) };
        const loses = gone.some((name) => had[name] && parts.some((part) => part.includes(name)));
        const { refusals } = await after({ web, environment: had }, { web, environment });
        assert.equal(refusals.length > 0, loses);
      }),
      { seed: 60, numRuns: 300 },
    );
  });
});

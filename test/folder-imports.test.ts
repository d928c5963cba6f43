import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('..', import.meta.url));

interface Import {
  /** Path from the project's root. */
  readonly file: string;
  /** The name of a package, or a path from the project's root. */
  readonly target: string;
  readonly isType: boolean;
}

const STATEMENT = /^(?:import|export)\s(type\s)?[^;]*?from\s+'([^']+)';/gm;

function importsBelow(...folders: readonly string[]): readonly Import[] {
  return folders.flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.ts'))
      .flatMap((name) => importsOf(join(folder, name))),
  );
}

function importsOf(file: string): readonly Import[] {
  const text = readFileSync(join(ROOT, file), 'utf8');
  return [...text.matchAll(STATEMENT)].map(([, type, from = '']) => ({
    file,
    target: from.startsWith('.') ? relative(ROOT, resolve(ROOT, dirname(file), from)) : from,
    isType: type !== undefined,
  }));
}

function below(path: string, ...folders: readonly string[]): boolean {
  return folders.some((folder) => path.startsWith(`${folder}/`));
}

function assertNone(imports: readonly Import[], rule: string): void {
  assert.deepEqual(
    imports.map(({ file, target }) => `${file} imports ${target}`),
    [],
    rule,
  );
}

describe('the folders of the product', () => {
  const product = importsBelow('lib', 'lambdas', 'bin');

  it('are all checked', () => {
    assert.ok(product.length > 200);
  });

  const TEXT = ['lib/names.ts', 'lib/text-order.ts', 'lib/few.ts', 'lib/words.ts', 'lib/printable.ts'];
  const PURE = [...TEXT, 'lib/capacity.ts'];

  it('lib/cluster imports only itself, lib/spec and types', () => {
    const allowed = ({ target, isType }: Import): boolean =>
      isType || below(target, 'lib/cluster', 'lib/spec') || PURE.includes(target);
    assertNone(
      importsBelow('lib/cluster').filter((one) => !allowed(one)),
      'lib/cluster',
    );
  });

  it('lib/plan imports only itself, the model of the cluster, and types', () => {
    const allowed = ({ target, isType }: Import): boolean =>
      isType || below(target, 'lib/plan', 'lib/cluster', 'lib/spec') || PURE.includes(target);
    assertNone(
      importsBelow('lib/plan').filter((one) => !allowed(one)),
      'lib/plan',
    );
  });

  it('lib/preview imports only itself, the planner, the model of the cluster, and types', () => {
    const allowed = ({ target, isType }: Import): boolean =>
      isType || below(target, 'lib/preview', 'lib/plan', 'lib/cluster', 'lib/spec') || PURE.includes(target);
    assertNone(
      importsBelow('lib/preview').filter((one) => !allowed(one)),
      'lib/preview',
    );
  });

  it('lib/compose imports only itself, lib/spec, types, and libraries that read and change nothing', () => {
    const libraries = ['yaml', 'zod', '@balena/dockerignore', 'node:path', 'node:crypto', 'node:util', 'node:zlib'];
    const allowed = ({ target, isType }: Import): boolean =>
      isType || below(target, 'lib/compose', 'lib/spec') || [...PURE, ...libraries].includes(target);
    assertNone(
      importsBelow('lib/compose').filter((one) => !allowed(one)),
      'lib/compose',
    );
  });

  it('only the folders that call AWS import the AWS SDK', () => {
    const knowing = ['lib/aws', 'lib/observe', 'lib/act', 'lib/store', 'lib/deployment'];
    assertNone(
      product.filter(({ file, target }) => target.startsWith('@aws-sdk/') && !below(file, ...knowing)),
      'AWS SDK',
    );
  });

  it('only the command line and the console import the commands of operators', () => {
    const operators = [
      'lib/operate',
      'lib/cli',
      'lib/preview',
      'lib/console',
      'lambdas/console',
      'lambdas/console-orders',
    ];
    assertNone(
      product.filter(
        ({ file, target }) => below(target, ...operators) && !below(file, ...operators) && file !== 'bin/main.ts',
      ),
      'operators',
    );
  });

  it('lib/console only renders: it imports nothing that reads or changes a cluster', () => {
    const words = [
      'lib/words.ts',
      'lib/plan/action-table.ts',
      'lib/operate/addresses/in-words.ts',
      'lib/operate/services/in-words.ts',
      'lib/operate/size-in-words.ts',
      'lib/operate/volumes/in-words.ts',
    ];
    const rendering = ['lib/console', 'lib/templates.ts', ...words, 'zod'];
    assertNone(
      importsBelow('lib/console').filter(
        ({ target, isType }) => !isType && !rendering.some((one) => target === one || below(target, one)),
      ),
      'lib/console',
    );
  });

  it('only lib/constructs and the app import the CDK', () => {
    const knows = (file: string): boolean => below(file, 'lib/constructs') || file === 'bin/app.ts';
    const cdk = ({ target }: Import): boolean => target.startsWith('aws-cdk-lib') || target === 'constructs';
    assertNone(
      product.filter((one) => cdk(one) && !knows(one.file)),
      'CDK',
    );
    // cdk-nag checks only this app. Users of the package don't need it.
    assertNone(
      product.filter(({ file, target }) => target === 'cdk-nag' && file !== 'bin/app.ts'),
      'cdk-nag',
    );
  });

  it('only the lab and its tests import the policy evaluator, whose licence is the AGPL', () => {
    assertNone(
      product.filter(({ target }) => target.startsWith('@cloud-copilot/')),
      'AGPL',
    );
    const { dependencies, peerDependencies, devDependencies } = JSON.parse(
      readFileSync(join(ROOT, 'package.json'), 'utf8'),
    );
    const shipped = Object.keys({ ...dependencies, ...peerDependencies });
    assert.deepEqual(
      shipped.filter((name) => name.startsWith('@cloud-copilot/')),
      [],
    );
    assert.match(devDependencies['@cloud-copilot/iam-simulate'], /^\d+\.\d+\.\d+$/);
  });

  it('the product does not import the lab, and the functions do not import the CDK', () => {
    assertNone(
      product.filter(({ target }) => below(target, 'lab', 'test')),
      'lab',
    );
    assertNone(
      product.filter(({ file, target }) => below(file, 'lambdas') && below(target, 'lib/constructs')),
      'lambdas',
    );
  });
});

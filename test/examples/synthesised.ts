import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Template } from 'aws-cdk-lib/assertions';
import { run } from '../support/command.ts';

const examples = fileURLToPath(new URL('../../examples/', import.meta.url));

/** The variables with which the CDK's command line tells an app where it deploys. */
const ACCOUNT = { CDK_DEFAULT_ACCOUNT: '111122223333', CDK_DEFAULT_REGION: 'eu-west-1' };

/**
 * Runs the app of an example as a user does. Returns the template of its stack.
 *
 * @param example the example's name, or its name with code that runs in the place of its `app.ts`
 * @param known what the CDK has looked up in the account, as in `cdk.context.json`
 */
export async function synthesisedExample(
  example: string | { readonly name: string; readonly app: string },
  stack: string,
  known: Readonly<Record<string, unknown>> = {},
): Promise<Template> {
  const out = await mkdtemp(join(tmpdir(), 'everswarm-example-'));
  try {
    const [name, ...program] =
      typeof example === 'string' ? [example, 'app.ts'] : [example.name, '--input-type=module', '--eval', example.app];
    const words = ['--conditions=everswarm-source', ...program];
    const context = JSON.stringify({ 'aws:cdk:disable-asset-staging': true, ...known });
    const env = { CDK_OUTDIR: out, CDK_CONTEXT_JSON: context, CDK_VALIDATION: 'false', ...ACCOUNT };
    const { code, stderr } = await run(process.execPath, words, { cwd: join(examples, name), env });
    assert.equal(code, 0, stderr);
    const text = await readFile(join(out, `${stack}.template.json`), 'utf8');
    assert.ok(!text.includes('\n'), "indentation brings a template near CloudFormation's limit");
    return Template.fromJSON(JSON.parse(text));
  } finally {
    await rm(out, { recursive: true, force: true });
  }
}

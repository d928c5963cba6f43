import { globSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { type Document, isAlias, isCollection, isNode, LineCounter, parseDocument } from 'yaml';
import * as z from 'zod';
import { EverswarmError } from '../../base/errors.ts';
import { listFoldersToRepositoryTop } from '../../base/git/repository.ts';
import { NODE_VERSION } from '../../base/require-node.js';
import { printable } from '../../base/text/printable.ts';
import type { ProjectFolder } from './folder.ts';
import { readJson } from './json-text.ts';

const TEXT = z.coerce.string().optional();
const VARIABLES = z.record(z.string(), z.coerce.string()).catch({});
const STEP = z.object({ uses: TEXT, run: TEXT, with: VARIABLES });
const JOB = z.object({
  env: VARIABLES,
  // A list of versions becomes a text with commas.
  strategy: z.object({ matrix: VARIABLES }).catch({ matrix: {} }),
  container: z.unknown().optional(),
  steps: z.array(STEP).catch([]),
});
const WORKFLOW = z.object({ env: VARIABLES, jobs: z.record(z.string(), JOB) });
type WorkflowJob = z.infer<typeof JOB>;

const RUNS_EVERSWARM = /\.everswarm\/run\.mjs|(^|[\s;&|(]|\.bin\/)(everswarm|(aws-)?cdk) /;
/** The version in a `.tool-versions` or a `package.json`. Other files contain only the version. */
const VERSION_IN_FILE = /^nodejs\s+(\S+)|"node":\s*"([^"]+)"/m;

/** Where a job gets a Node.js that is too old, as a path below the job, and what the user changes there. */
interface OldNode {
  readonly path: readonly (string | number)[];
  readonly advice: string;
}

/**
 * Returns a note for each job of a GitHub workflow that runs Everswarm on a Node.js that is too old. Other jobs may
 * have any version, because they test or build the user's app.
 */
export function describeOldNodeInWorkflows(folder: ProjectFolder): readonly string[] {
  // GitHub looks for workflows at the top of the repository.
  const root = listFoldersToRepositoryTop(folder.path)?.at(-1) ?? folder.path;
  const read = (path: string) => readIfText(folder, join(root, path));
  const files = globSync('.github/workflows/*.{yml,yaml}', { cwd: root }).sort();
  return files.flatMap((file) => {
    const lineCounter = new LineCounter();
    const document = parseDocument(read(file) ?? '', { lineCounter });
    const { env = {}, jobs = {} } = readWorkflow(document) ?? {};
    const shownFile = relative(folder.path, join(root, file)).replaceAll(sep, '/');
    return Object.entries(jobs).flatMap(([name, job]) => {
      const old = findOldNode({ ...job, env: { ...env, ...job.env } }, read);
      if (old === undefined) return [];
      const { line } = lineCounter.linePos(offsetOf(document, ['jobs', name, ...old.path]));
      const need = `The job ${name} runs Everswarm, which needs Node.js ${NODE_VERSION}.`;
      return printable(`${shownFile}:${line}: ${need} ${old.advice}`);
    });
  });
}

function findOldNode(job: WorkflowJob, read: (path: string) => string | undefined): OldNode | undefined {
  const scripts = VARIABLES.parse(readJson(read('package.json') ?? '')?.['scripts']);
  const withScripts = (run: string) =>
    run.replace(/\b(?:npm run|pnpm(?: run)?|yarn(?: run)?) ([\w:-]+)/g, (typed, name) => scripts[name] ?? typed);
  const runs = job.steps.flatMap(({ run = '' }, index) => (RUNS_EVERSWARM.test(withScripts(run)) ? [index] : []));
  return runs.map((index) => findOldNodeOfStep(job, index, read)).find((old) => old !== undefined);
}

function findOldNodeOfStep(
  job: WorkflowJob,
  index: number,
  read: (path: string) => string | undefined,
): OldNode | undefined {
  const { steps, container } = job;
  const earlierSteps = steps.slice(0, index);
  const setup = earlierSteps.findLastIndex(
    (step) =>
      step.uses?.startsWith('actions/setup-node@') && (step.with['node-version'] || step.with['node-version-file']),
  );
  const { 'node-version': declared, 'node-version-file': file } = steps[setup]?.with ?? {};
  const remedy = `\`node-version: ${NODE_VERSION}\``;
  if (declared) {
    const version = resolveVariable(declared, job);
    const advice = `Write ${remedy} instead of ${version}.`;
    return version.split(',').some(isOld) ? { path: ['steps', setup, 'with', 'node-version'], advice } : undefined;
  }
  if (file) {
    const advice = `Write ${remedy} instead, because ${file} names an older version.`;
    const text = read(file) ?? '';
    const version = VERSION_IN_FILE.exec(text)?.slice(1).join('') ?? text.trim();
    return isOld(version) ? { path: ['steps', setup, 'with', 'node-version-file'], advice } : undefined;
  }
  if (container !== undefined) {
    const [, tag = ''] = /\bnode:(\d+)/.exec(JSON.stringify(container)) ?? [];
    return isOld(tag) ? { path: ['container'], advice: `Use the image node:${NODE_VERSION}.` } : undefined;
  }
  const advice = `Unless the runner has that version, add actions/setup-node with ${remedy} before this step.`;
  return { path: ['steps', index], advice };
}

/** Returns the value of an expression that names a variable of the job or its matrix. Any other text stays as it is. */
function resolveVariable(text: string, { env, strategy }: WorkflowJob): string {
  const [, scope, name = ''] = /^\$\{\{\s*(env|matrix)\.([\w-]+)\s*\}\}$/.exec(text) ?? [];
  return (scope === 'env' ? env : strategy.matrix)[name] ?? text;
}

/**
 * Whether a version such as `24`, `v22.12.0` or `lts/jod` is too old. So is a range such as `>=22`, for which
 * actions/setup-node takes a version that the runner has already. The names of LTS releases follow the alphabet.
 */
function isOld(version: string): boolean {
  return /^lts\/[a-k]/i.test(version) || Number(/^[v^~>= ]*(\d+)/.exec(version)?.[1]) < NODE_VERSION;
}

/** A file that can't be read gives no note, because advice on a workflow must not stop `init`. */
function readIfText(folder: ProjectFolder, path: string): string | undefined {
  try {
    return folder.read(path);
  } catch (error) {
    if (error instanceof EverswarmError) return undefined;
    throw error;
  }
}

function readWorkflow(document: Document): z.infer<typeof WORKFLOW> | undefined {
  try {
    return document.errors.length === 0 ? WORKFLOW.parse(document.toJS()) : undefined;
  } catch {
    // The file has a broken alias or isn't a workflow, so GitHub doesn't run it either.
    return undefined;
  }
}

/** Finds where a value stands in the file. Behind an alias, that is at the anchor, where the user must change it. */
function offsetOf(document: Document, path: readonly (string | number)[]): number {
  let node: unknown = document.contents;
  for (const key of path) {
    const collection = isAlias(node) ? node.resolve(document) : node;
    node = isCollection(collection) ? (collection.get(key, true) ?? node) : node;
  }
  return (isNode(node) && node.range?.[0]) || 0;
}

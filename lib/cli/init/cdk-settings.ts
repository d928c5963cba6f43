import * as z from 'zod';
import { isObject } from '../../spec/read/is-object.ts';
import { readSpecText } from '../../spec/read/spec-text.ts';
import { decodeTextFile } from '../../spec/read/utf8-text.ts';
import { formatJsonLike, readJson } from './json-text.ts';
import { APP_FLAG } from './launcher.ts';

const APP = 'node_modules/everswarm/dist/bin/installed-app.js';
/** Matches the path of a user's own CDK app, which adds resources to the cluster's stack: docs/cluster/own-app.md */
const OWN_APP = /\.everswarm[/\\]app\./;

const SETTINGS = z.object({
  app: z.string().refine((app) => app.includes(APP) || OWN_APP.test(app)),
  context: z.object({ spec: z.string().default('swarm.yaml') }).prefault({}),
});

/**
 * Returns the text of a new `cdk.json` that runs Everswarm's CDK app.
 * @param packageFolder the folder that contains `node_modules`, relative to the project. It is empty, or ends with a
 * slash
 */
export function cdkSettings(packageFolder: string): string {
  const settings = { app: `node ${packageFolder}${APP}`, versionReporting: false, context: { 'cli-telemetry': false } };
  return `${JSON.stringify(settings, undefined, 2)}\n`;
}

/**
 * Changes `app` in a `cdk.json` to start through `.everswarm/run.mjs`, which first installs the packages that a fresh
 * clone lacks. A command that is more than `node FILE` is the user's own, and stays unchanged.
 */
export function withLauncher(text: string): string {
  const settings = readJson(text);
  const file = /^node (?!-)(\S+)$/.exec(String(settings?.['app']))?.[1];
  if (file === undefined) return text;
  return formatJsonLike(text, { ...settings, app: `node .everswarm/run.mjs ${APP_FLAG} ${file}` });
}

/**
 * Adds a KMS key for EBS to `ebsKeys` in a `cdk.json`. Former keys stay, because volumes may still be encrypted with
 * them.
 */
export function withEbsKey(text: string, key: string | undefined): string {
  const settings = readJson(text);
  if (key === undefined || settings === undefined || text.includes(key)) return text;
  const context = isObject(settings['context']) ? settings['context'] : {};
  const previousKeys = String(context['ebsKeys'] ?? '')
    .split(',')
    .filter(Boolean);
  return formatJsonLike(text, { ...settings, context: { ...context, ebsKeys: [...previousKeys, key] } });
}

/** Reads a `cdk.json` that runs Everswarm's app; `undefined` for that of another app. */
export function readCdkSettings(text: string) {
  const { data } = SETTINGS.safeParse(readJson(text));
  return data && { app: data.app, isExtended: OWN_APP.test(data.app), specFile: data.context.spec };
}

/**
 * The name of the cluster that `npx cdk deploy` deploys from the working directory, if `everswarm init` has set that
 * directory up. A `swarm.yaml` alone doesn't count, because in a clone of Everswarm it is only an example.
 * @throws SpecError if the spec is no YAML, because another cluster must not be taken for this one
 */
export async function readProjectClusterName(
  read: (path: string) => Promise<Uint8Array | undefined>,
): Promise<string | undefined> {
  const settings = readCdkSettings(new TextDecoder().decode(await read('cdk.json').catch(ifUnreadable)));
  const bytes = settings && (await read(settings.specFile).catch(ifUnreadable));
  if (settings === undefined || bytes === undefined) return undefined;
  // `swarm.yaml` is not validated here, so that a mistake in a field other than `cluster` doesn't block every command.
  const { value } = readSpecText(decodeTextFile(bytes, settings.specFile), settings.specFile);
  return isObject(value) && typeof value['cluster'] === 'string' ? value['cluster'] : undefined;
}

/**
 * Treats an unreadable file as missing. Commands also run in directories that the user may not read, as after `sudo`.
 */
function ifUnreadable(error: unknown): undefined {
  if (error instanceof Error && 'code' in error && ['EACCES', 'EISDIR'].includes(String(error.code))) return undefined;
  throw error;
}

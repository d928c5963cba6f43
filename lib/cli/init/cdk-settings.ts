import * as z from 'zod';
import { SpecError } from '../../spec/error.ts';
import { isObject } from '../../spec/read/is-object.ts';
import { readSpecText } from '../../spec/read/spec-text.ts';
import { decodeTextFile } from '../../spec/read/utf8-text.ts';
import {
  findRecordedLocation,
  LOCATIONS_KEY,
  parseRecordedLocations,
  type RecordedLocation,
} from '../../spec/settings/recorded-location.ts';
import { CliError } from '../cli-error.ts';
import type { CliWorld, ClusterLocation } from '../command-context.ts';
import { EXIT } from '../exit-codes.ts';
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
export async function readProjectClusterName(read: ReadBytes): Promise<string | undefined> {
  const settings = readCdkSettings(await readCdkJson(read));
  return settings && (await readClusterName(read, settings.specFile));
}

/**
 * Finds the recorded Region and accounts of the working directory's spec, or those of the spec that declares a cluster.
 * @param cluster the cluster that the user has named, if any
 * @throws CliError if the record is invalid
 */
export async function readProjectLocation(read: ReadBytes, cluster?: string): Promise<RecordedLocation | undefined> {
  const text = await readCdkJson(read);
  const locations = readRecordedLocations(text);
  const settings = readCdkSettings(text);
  if (settings === undefined || locations.length === 0) return undefined;
  if (cluster === undefined) return findRecordedLocation(locations, settings.specFile);
  // `--cluster` must work while a spec is broken, because it is the way around that mistake.
  const ifBroken = (error: unknown) => (error instanceof SpecError ? undefined : Promise.reject(error));
  for (const file of [settings.specFile, ...locations.map(({ specFile }) => specFile)]) {
    if ((await readClusterName(read, file).catch(ifBroken)) === cluster) return findRecordedLocation(locations, file);
  }
  return undefined;
}

/**
 * Adds a project's record to the options of a command. The recorded Region outranks only a profile's default. Even an
 * empty variable keeps it from counting, because `AWS_REGION=$UNSET` in a rehearsal must not lead to production.
 */
export function applyRecordedLocation(
  typed: Pick<ClusterLocation, 'region' | 'profile'>,
  recorded: RecordedLocation | undefined,
  { AWS_REGION, AWS_DEFAULT_REGION }: CliWorld['variables'],
): Omit<ClusterLocation, 'cluster'> {
  if (recorded === undefined) return typed;
  const isNamed = (typed.region ?? AWS_REGION ?? AWS_DEFAULT_REGION) !== undefined;
  return { ...typed, recorded, ...(!isNamed && { region: recorded.region }) };
}

/** Reads the recorded Regions and accounts from the text of a `cdk.json`. @throws CliError */
export function readRecordedLocations(text: string): readonly RecordedLocation[] {
  const settings = readJson(text);
  if (settings === undefined && text.includes(LOCATIONS_KEY)) {
    throw new CliError(
      EXIT.usage,
      "cdk.json is not valid JSON, so the cluster's Region and account are unknown",
      'Fix the file. Look for a missing or an extra comma.',
    );
  }
  const locations = parseRecordedLocations(Object(settings?.['context'])[LOCATIONS_KEY]);
  if (typeof locations === 'string') throw new CliError(EXIT.usage, locations);
  return locations;
}

/** Records the Region and the accounts of one spec file in a `cdk.json`. The records of other files stay. */
export function withLocation(text: string, location: RecordedLocation | undefined): string {
  const settings = readJson(text);
  if (location === undefined || settings === undefined) return text;
  const { specFile, ...record } = location;
  const context = isObject(settings['context']) ? settings['context'] : {};
  const locations = { ...Object(context[LOCATIONS_KEY]), [specFile]: record };
  return formatJsonLike(text, { ...settings, context: { ...context, [LOCATIONS_KEY]: locations } });
}

type ReadBytes = (path: string) => Promise<Uint8Array | undefined>;

async function readCdkJson(read: ReadBytes): Promise<string> {
  return new TextDecoder().decode(await read('cdk.json').catch(ifUnreadable));
}

async function readClusterName(read: ReadBytes, specFile: string): Promise<string | undefined> {
  const bytes = await read(specFile).catch(ifUnreadable);
  if (bytes === undefined) return undefined;
  // `swarm.yaml` is not validated here, so that a mistake in a field other than `cluster` doesn't block every command.
  const { value } = readSpecText(decodeTextFile(bytes, specFile), specFile);
  return isObject(value) && typeof value['cluster'] === 'string' ? value['cluster'] : undefined;
}

/**
 * Treats an unreadable file as missing. Commands also run in directories that the user may not read, as after `sudo`.
 */
function ifUnreadable(error: unknown): undefined {
  if (error instanceof Error && 'code' in error && ['EACCES', 'EISDIR'].includes(String(error.code))) return undefined;
  throw error;
}

import * as z from 'zod';
import { isObject } from '../../spec/read/is-object.ts';
import { LOCATIONS_KEY, parseRecordedLocations, type RecordedLocation } from '../../spec/settings/recorded-location.ts';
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
export function readRecordedLocations(text: string, path = 'cdk.json'): readonly RecordedLocation[] {
  const settings = readJson(text);
  if (settings === undefined && text.includes(LOCATIONS_KEY)) {
    throw new CliError(
      EXIT.usage,
      `${path} is not valid JSON, so the cluster's Region and account are unknown`,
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

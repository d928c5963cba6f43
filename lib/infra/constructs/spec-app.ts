import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { App } from 'aws-cdk-lib';
import * as z from 'zod';
import { BootScriptError } from '../../aws/boot/boot.ts';
import { checkBootScripts } from '../../aws/boot/boot-problems.ts';
import { packageRoot } from '../../base/package-root.ts';
import { KEY_ARN } from '../../cluster/launches/ebs-key.ts';
import { formatSpecError, SpecError } from '../../spec/error.ts';
import { readSpec } from '../../spec/flavors/read-spec.ts';
import {
  findCdkMismatch,
  findRecordedLocation,
  LOCATIONS_KEY,
  parseRecordedLocations,
} from '../../spec/settings/recorded-location.ts';
import type { ClusterSpec } from '../../spec/spec.ts';
import { SwarmStack } from './swarm-stack.ts';
import { warnOfOwnRegion } from './warnings.ts';

const keyArn = z.string().regex(KEY_ARN, 'must be the ARN of a key (not of an alias): arn:…:key/…');

const context = z.object({
  spec: z.string().min(1).default('swarm.yaml'),
  zones: z
    .string()
    .transform((text) => text.split(',').map((zone) => zone.trim()))
    .optional(),
  volumeKey: keyArn.optional(),
  ebsKeys: z.preprocess((keys) => (typeof keys === 'string' ? keys.split(',') : keys), z.array(keyArn).default([])),
  reserveAddresses: z.union([z.boolean(), z.stringbool()]).optional(),
});

/**
 * Synthesises a cluster's CloudFormation stack from its `swarm.yaml`. A clone of this repository and a project that
 * `everswarm init` has created both run this, so they get the same stack.
 *
 * It reads these CDK context values:
 * - `spec`: the path of the file (default: `swarm.yaml` in the working directory), as in
 *   `npx cdk deploy -c spec=prod.yaml`.
 * - `zones`: names of the availability zones, separated by commas (default: the first that offer the instance types).
 * - `volumeKey`: ARN of a customer managed key for all volumes (default: the account's default key).
 * - `ebsKeys`: ARNs of the account's own default keys for EBS, which the controller may then use.
 * - `reserveAddresses`: `true` keeps the IP addresses next to the machines' fixed ones (logical IDs) free for more.
 * - `everswarm:locations`: the Region and the accounts of each spec file, as `everswarm init` has recorded them.
 *
 * @param extend adds your own resources to the stack
 * @param region where the CDK will deploy. It only adds warnings, and changes no template
 * @returns the exit code. If it is not 0, standard error says why
 */
export async function synthesiseProject(extend?: (stack: SwarmStack) => unknown, region?: string): Promise<number> {
  // No automatic synthesis at exit, because an invalid spec must not leave an assembly behind, not even an empty one.
  const app = new App({ autoSynth: false, context: readFeatureFlags() });
  const names = Object.keys(context.shape);
  const settings = context.safeParse(Object.fromEntries(names.map((name) => [name, app.node.tryGetContext(name)])));
  if (!settings.success) {
    const reason = z.prettifyError(settings.error);
    console.error(`Can't use a context value (cdk.json, or -c on the command line):\n${reason}`);
    return 1;
  }
  const { spec: path, zones, volumeKey, ebsKeys, reserveAddresses } = settings.data;
  const spec = await readSpecOrPrintError(path);
  if (spec === undefined) return 1;
  const refusal = checkLocation(app.node.tryGetContext(LOCATIONS_KEY), path);
  if (refusal !== undefined) {
    console.error(`error: ${refusal}`);
    return 1;
  }
  const stack = new SwarmStack(app, {
    spec,
    ebsKeys,
    ...(zones === undefined ? {} : { availabilityZones: zones }),
    ...(volumeKey === undefined ? {} : { volumeKeyArn: volumeKey }),
    ...(reserveAddresses === undefined ? {} : { reserveAddresses }),
  });
  warnOfOwnRegion(stack.swarm, spec, region);
  await extend?.(stack);
  app.synth();
  return 0;
}

/** Says why the CDK must not continue in its account and Region, or returns `undefined` if it may. */
function checkLocation(setting: unknown, specFile: string): string | undefined {
  const locations = parseRecordedLocations(setting);
  if (typeof locations === 'string') return locations;
  const recorded = findRecordedLocation(locations, relative('.', specFile));
  // The environment is read here and not in `bin/`, because users' own apps call `synthesiseProject` directly.
  const mismatch = recorded && findCdkMismatch(recorded, process.env);
  return mismatch && `${mismatch.problem}\n  ${mismatch.remedy}`;
}

/** The CDK's feature flags in Everswarm's own `cdk.json`. They are the defaults, so a project's `cdk.json` needs none. */
function readFeatureFlags(): Record<string, unknown> {
  const cdkJson: unknown = JSON.parse(readFileSync(join(packageRoot() ?? '.', 'cdk.json'), 'utf8'));
  const all = z.object({ context: z.record(z.string(), z.unknown()) }).parse(cdkJson).context;
  return Object.fromEntries(Object.entries(all).filter(([name]) => name.startsWith('@aws-cdk')));
}

/**
 * Reads and checks the `swarm.yaml` at this path. If that fails, prints why to standard error and returns `undefined`.
 */
async function readSpecOrPrintError(path: string): Promise<ClusterSpec | undefined> {
  try {
    const spec = await readSpec(path);
    // The construct checks the boot scripts too, but its error would be printed with a stack trace.
    checkBootScripts(spec);
    return spec;
  } catch (error) {
    if (error instanceof SpecError) {
      console.error(formatSpecError(error, { color: process.stderr.isTTY }));
    } else if (error instanceof BootScriptError) {
      console.error(`Can't use ${path}: ${error.message}`);
    } else if (error instanceof Error && 'code' in error) {
      console.error(`Can't read the spec: ${error.message}`);
      console.error('Create this file, or name another one: npx cdk synth -c spec=<path>');
    } else throw error;
    return undefined;
  }
}

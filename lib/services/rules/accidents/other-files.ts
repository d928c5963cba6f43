/** Each deployment records which files it has read, so that the next plan notices a forgotten `-f` or `--env-file`. */

import { STANDARD_INPUT } from '../../compose/read/parse-files.ts';
import {
  type ComposeOptions,
  formatComposeOptions,
  haveSamePaths,
  mapComposePaths,
  readSameFiles,
} from '../../model/compose-options.ts';
import type { ChosenFiles } from '../../model/setting-facts.ts';
import { findRunningDeployment, numberReleases } from '../../swarm/history.ts';
import type { ResultCheck } from '../result/planned-state.ts';
import type { RuleContext } from '../rule.ts';
import { type Accident, objectToAccident } from './accident.ts';

/** Objects if a deployment reads other files than the running release, unless the user has chosen them. */
export const checkFileList: ResultCheck = (state) => {
  const change = findChangeOfFiles(state);
  if (change === undefined || state.settings === undefined) return [];
  const leavesService = state.before.services.length > state.planned.length;
  const hasEffect = state.changes.length > 0 || leavesService;
  const isAccident = hasEffect && !isChosen(change.former, state.settings.files);
  return [objectToAccident(isAccident ? 'otherFiles' : 'chosenFiles', change)];
};

function isChosen(former: ComposeOptions, { options, meansComposeFiles, meansEnvFiles }: ChosenFiles): boolean {
  const withFormerFiles = { ...options, files: former.files };
  const hasItsComposeFiles = meansComposeFiles || haveSamePaths(former.files, options.files);
  return hasItsComposeFiles && (meansEnvFiles || readSameFiles(former, withFormerFiles));
}

/** Reads the files of the running release. Versions of Everswarm before 0.7.0 recorded none. */
export function findRunningFiles({ before }: Pick<RuleContext, 'before'>) {
  const release = findRunningDeployment(numberReleases(before.kept));
  const options = release?.about?.composeOptions;
  return release && options && { number: release.number, options };
}

function findChangeOfFiles(context: RuleContext): (Accident & { readonly former: ComposeOptions }) | undefined {
  const { stack, settings } = context;
  const running = findRunningFiles(context);
  if (settings === undefined || running === undefined) return undefined;
  const { options, toLocalPath } = settings.files;
  if (readSameFiles(running.options, options)) return undefined;
  const present = mapComposePaths(options, toLocalPath);
  const former = mapComposePaths(running.options, toLocalPath);
  return {
    former: running.options,
    found: `this plan reads ${describeFiles(present)}, but release ${running.number} read ${describeFiles(former)}`,
    remedy: `the options of release ${running.number}: \`${formatComposeOptions(former)}\``,
    setting: 'the list of files',
    skip: `${stack}:files`,
  };
}

function describeFiles({ files, envFiles }: ComposeOptions): string {
  const names = files.map((path) => (path === STANDARD_INPUT ? 'standard input' : path)).join(' and ');
  return envFiles.length === 0 ? names : `${names} with the variables of ${envFiles.join(' and ')}`;
}

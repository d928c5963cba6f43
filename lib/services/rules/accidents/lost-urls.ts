import { ADDRESS_LABELS, PRIVATE_LABELS, STACK_LABEL } from '../../../base/names.ts';
import { EVERY_HOST } from '../../../cluster/addresses/labels.ts';
import type { ServiceUse } from '../../compose/results.ts';
import { nameOf, type ServiceSpec, shortName } from '../../docker/service-spec.ts';
import { formatComposeOptions, mapComposePaths, readSameFiles } from '../../model/compose-options.ts';
import { hasAddress } from '../../swarm/addressed-service.ts';
import { hasPrivateHost, listHostsAndPaths } from '../../swarm/specs/private-host.ts';
import { describeRouteChange, findServingPlace } from '../access/routes.ts';
import { asNews, asWarning, type PlanFindings } from '../findings.ts';
import type { PlannedState } from '../result/planned-state.ts';
import { labelKeyOf, readVariablesLabel } from '../settings/record-variables.ts';
import { objectToAccident } from './accident.ts';
import { isRemovedOnPurpose } from './lost-values.ts';
import { findRunningFiles } from './other-files.ts';
import { listTaskUses } from './service-variables.ts';
import {
  equalsFallback,
  findVariableSource,
  hashValue,
  isFromShell,
  isInUrl,
  readVariableSources,
} from './variable-sources.ts';

/**
 * Objects to each URL that ends although no edit of the running release's files has removed it, and warns of the
 * others. A URL that the files hand to another service of the stack, as in a rename, doesn't end, and only gets a note.
 */
export function checkLostUrls(state: PlannedState): PlanFindings {
  const { after } = describeRouteChange(state);
  const nameIn = (spec: ServiceSpec): string => shortName(nameOf({ Spec: spec }), state.stack);
  return state.before.services.flatMap(({ Spec: current }) => {
    const service = nameIn(current);
    const next = after.find(({ Name }) => Name === current.Name);
    const kept = next === undefined ? [] : listHostsAndPaths(next);
    const findHeir = (place: string) => findServingPlace(place, after)?.spec;
    const isKept = (place: string) => kept.includes(place) || findHeir(place)?.Name === current.Name;
    const lost = listHostsAndPaths(current).filter((place) => !isKept(place));
    return [...Map.groupBy(lost, findHeir)].map(([heir, places]) => {
      const urls = `${places.length === 1 ? 'the URL' : 'the URLs'} ${places.map(describePlace).join(', ')}`;
      const result = heir === undefined ? 'no service will answer there' : `${nameIn(heir)} will answer there instead`;
      const found = `${service} loses ${urls}${explainLoss(current, next)}, so ${result}`;
      const isOfStack = heir !== undefined && heir.Labels?.[STACK_LABEL] === state.stack;
      if (isOfStack && places.every((place) => listHostsAndPaths(heir).includes(place))) return asNews(found);
      const remedy = suggestFormerSettings({ name: service, current }, state);
      if (remedy === undefined) return asWarning('requestedChange', found);
      const consent = { skip: `${current.Name}:url`, when: `To end ${urls}` };
      return objectToAccident('endsUrl', { service, found, remedy, setting: `the URL of ${service}`, ...consent });
    });
  });
}

interface RunningService {
  readonly name: string;
  readonly current: ServiceSpec;
}

/** Says what would keep a service's URL. The result is `undefined` if only an edit or a rollback can have removed it. */
function suggestFormerSettings(service: RunningService, state: PlannedState): string | undefined {
  const running = findRunningFiles(state);
  if (state.settings === undefined) return undefined;
  // Without a record of the running release's files, a forgotten `-f` looks like an edit.
  if (running === undefined) return 'all Compose files of the running release, with a `-f` for each file';
  const { options, toLocalPath } = state.settings.files;
  if (!readSameFiles(running.options, options)) {
    return `the files of release ${running.number}: \`${formatComposeOptions(mapComposePaths(running.options, toLocalPath))}\``;
  }
  const variable = findUneditedVariable(service, state);
  return variable && `the value that ${variable} had in release ${running.number}`;
}

/** Finds a variable in a service's URL that the shell has changed, or that has lost its value. */
function findUneditedVariable({ name, current }: RunningService, state: PlannedState): string | undefined {
  const sources = readVariableSources(state.before.kept);
  const changesByItself = (use: ServiceUse): boolean => {
    const former = findVariableSource(sources, use.name);
    if (use.gives !== 'value') {
      const hadValue = former !== undefined || readVariablesLabel(current)?.get(labelKeyOf(use)) === true;
      return hadValue && !isRemovedOnPurpose(use, sources, state);
    }
    const isSame = former === undefined ? equalsFallback(use) : former.inUrl === hashValue(use);
    return !isSame && (isFromShell(use, state.results) || former?.shell !== undefined);
  };
  return listTaskUses(name, state.results).filter(isInUrl).find(changesByItself)?.name;
}

function describePlace(place: string): string {
  const isOfEveryHost = place === EVERY_HOST || place.startsWith(`${EVERY_HOST}/`);
  return isOfEveryHost ? `${place} (the load balancer's address)` : place;
}

function explainLoss(current: ServiceSpec, next: ServiceSpec | undefined): string {
  if (next === undefined) return ' with its removal';
  const label = hasPrivateHost(current) ? PRIVATE_LABELS.privateHost : ADDRESS_LABELS.host;
  return hasAddress(next) ? '' : ` with its label ${label}`;
}

import { LOCATIONS_KEY, REGION_NAME, type RecordedLocation } from '../../../spec/settings/recorded-location.ts';
import type { Account } from '../../init/account/account.ts';
import { type AccountFinding, EXISTING_CLUSTER, FORBIDDEN_REGION } from '../../init/account/finding.ts';
import type { AskPerson } from './interview.ts';

export interface LocationFacts {
  readonly specFile: string;
  readonly recorded: RecordedLocation | undefined;
  /** Whether this run of `init` creates the project's `cdk.json`. */
  readonly isNew: boolean;
  readonly typedRegion: string | undefined;
  readonly account: Pick<Account, 'id' | 'region'> | undefined;
  readonly findings: readonly AccountFinding[];
}

export function describeRecordedLocation({ region, accounts }: RecordedLocation): string {
  return accounts.length === 0 ? region : `${region} in the account ${accounts.join(' or ')}`;
}

/**
 * Decides what `cdk.json` should record from now on. An existing project changes only if a person agrees, because
 * `init --update --yes` may run with any credentials.
 */
export async function chooseLocation(
  askPerson: AskPerson,
  { specFile, recorded, isNew, typedRegion, account, findings }: LocationFacts,
): Promise<{ readonly location?: RecordedLocation; readonly notes: readonly string[] }> {
  const has = (name: string) => findings.some(({ check }) => check === name);
  const region = account?.region ?? typedRegion ?? '';
  if (!REGION_NAME.test(region) || has(FORBIDDEN_REGION)) return { notes: [] };
  const accounts = recorded?.accounts.length ? recorded.accounts : [account?.id ?? []].flat();
  const location = { specFile: recorded?.specFile ?? specFile, region, accounts };
  if (isNew) return { location, notes: [] };
  if (recorded?.region === region && recorded.accounts.length === accounts.length) return { notes: [] };

  const isMove = recorded !== undefined && recorded.region !== region;
  const explanation = isMove
    ? `cdk.json records ${recorded.region} for ${specFile}, but this run uses ${region}.`
    : `cdk.json can record where ${specFile} is deployed, so that a wrong profile can't start a second cluster.`;
  const usual = has(EXISTING_CLUSTER) && !isMove ? 'yes' : 'no';
  if (await askPerson(explanation, `Record ${describeRecordedLocation(location)}?`, usual))
    return { location, notes: [] };
  return { notes: isMove ? [`${explanation} To change the record, edit "${LOCATIONS_KEY}" there.`] : [] };
}

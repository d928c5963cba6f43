import type { AccountClients } from '../../../aws/account.ts';
import type { ValidationRecord } from '../../../aws/certificates.ts';
import type { DomainTools } from '../../../infra/custom-resources/domain/domain-tools.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';

/** The AWS clients and DNS resolvers that the account checks use. */
export interface AccountTools extends AccountClients, Pick<DomainTools, 'clock' | 'resolveNs' | 'resolveCaa'> {
  readonly region: string;
}

export interface AccountVerdict {
  /** How serious the check's result is. With `problem`, `cdk deploy` would fail. */
  readonly state: 'ok' | 'note' | 'problem';
  readonly text: string;
  /** A command that fixes the problem, or that lists the choices. */
  readonly command?: string;
  /** In the check of a quota: how much the cluster needs at its peak, and how much the account has left. */
  readonly quota?: { readonly peak: number; readonly free: number };
  /** The DNS records that the user must add. */
  readonly records?: readonly ValidationRecord[];
  /** The ARN of the account's own default key for EBS, which `init` adds to `cdk.json`. */
  readonly ebsKey?: string;
}

export interface AccountFinding extends AccountVerdict {
  readonly check: string;
}

/**
 * One of the checks that `everswarm init` runs against the user's AWS account, such as that of the vCPU quota.
 * @returns `undefined` if the check doesn't apply to the cluster in `swarm.yaml`
 * @throws AWS's errors
 */
export type AccountCheck = (spec: ClusterSpec, tools: AccountTools) => Promise<AccountVerdict | undefined>;

/** The name of the account check that finds out whether `cdk bootstrap` has been run in the Region. */
export const BOOTSTRAP = 'bootstrap';

/** The name of the check that reports that the Region already has a cluster with the chosen name. */
export const EXISTING_CLUSTER = 'cluster';

/** The name of the check that reports that the account's organisation forbids the Region. */
export const FORBIDDEN_REGION = 'Region';

export const FREE_PLAN_WARNING =
  'On the free plan, AWS closes the account when its credits are spent, which can take only a month';

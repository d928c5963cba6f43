import type { Clock } from '../../lib/base/clock.ts';
import type { Clients } from './clients.ts';
import { createCustomResourceCaller } from './custom-resource/caller.ts';
import { reasonOf } from './errors.ts';
import { checkStackName, prepare, readOutputs, shownParameters } from './prepare.ts';
import { createResources } from './stack/create-resources.ts';
import { createJournal, type Progress } from './stack/journal.ts';
import { type Random, uuid } from './stack/names.ts';
import type { OperationContext } from './stack/operation-context.ts';
import { removeResources } from './stack/remove-resources.ts';
import { type Stack, StackError, type StackResource, type StackStatus } from './stack/stack.ts';
import { partitionOf } from './template/scope.ts';

export interface ProvisionOptions {
  /** The parsed JSON. */
  readonly template: unknown;
  readonly stackName: string;
  /** The stack's ARN. @default a new one */
  readonly stackId?: string;
  readonly account: string;
  readonly region: string;
  readonly clients: Clients;
  readonly clock: Clock;
  /** Returns numbers 0 ≤ x < 1, from which names and IDs are made. */
  readonly random: Random;
  /** @default none, so that the template's defaults apply */
  readonly parameters?: Readonly<Record<string, string>>;
  /** Added to every resource that supports tags. @default none */
  readonly tags?: Readonly<Record<string, string>>;
  /** Receives every event as it happens. @default events are only returned */
  readonly progress?: Progress;
  /** Keeps the resources after a failure, and ends in CREATE_FAILED. @default false */
  readonly disableRollback?: boolean;
  /** Cancels the operation and rolls back. @default never */
  readonly signal?: AbortSignal;
}

/**
 * Creates a stack from a template through the AWS APIs, as CloudFormation does. Resources follow those they depend on,
 * and independent ones are created in parallel. If one fails, all are deleted.
 *
 * @throws TemplateError when the template is invalid. Nothing was created.
 * @throws StackError with the code `StackCreateFailed` after the rollback. Its `left` is the remaining stack.
 */
export async function provision(options: ProvisionOptions): Promise<Stack> {
  const { clients, clock, random, account, region, stackName, tags = {} } = options;
  const { signal = new AbortController().signal } = options;
  checkStackName(stackName);
  const id = options.stackId ?? newStackId(options);
  const place = { account, region, stackName, stackId: id };
  const draft = await prepare({ template: options.template, place, clients, parameters: options.parameters ?? {} });
  const created = new Map<string, StackResource>();
  const scope = draft.scopeOver(created);
  const journal = createJournal({ name: stackName, id }, clock, options.progress ?? (() => {}));
  const customResources = createCustomResourceCaller({ lambda: clients.lambda, clock, random });
  const surroundings: OperationContext = { place, clients, clock, random, tags, customResources, journal };
  const stack = (status: StackStatus, resources: readonly StackResource[], outputs: Stack['outputs'] = {}): Stack => {
    const known = { name: stackName, id, account, region, parameters: shownParameters(draft) };
    return { ...known, status, outputs, resources, events: [...journal.events] };
  };

  try {
    journal.stack('CREATE_IN_PROGRESS', 'User Initiated');
    const failures = [...(await createResources(draft.blueprint, scope, created, surroundings, signal))];
    if (failures.length === 0 && !signal.aborted) {
      try {
        const outputs = readOutputs(draft, scope);
        journal.stack('CREATE_COMPLETE');
        return stack('CREATE_COMPLETE', [...created.values()], outputs);
      } catch (error) {
        failures.push(journal.stack('CREATE_IN_PROGRESS', reasonOf(error)));
      }
    }
    const which = failures.filter((event) => event.logicalId !== stackName).map((event) => event.logicalId);
    const why = which.length > 0 ? `The following resource(s) failed to create: [${which.join(', ')}].` : undefined;
    if (options.disableRollback && !signal.aborted) {
      journal.stack('CREATE_FAILED', why ?? failures[0]?.reason);
      throw new StackError('StackCreateFailed', stack('CREATE_FAILED', [...created.values()]), failures);
    }
    const start = journal.stack(
      'ROLLBACK_IN_PROGRESS',
      why ?? failures[0]?.reason ?? `Cancelled: ${reasonOf(signal.reason)}`,
    );
    const removal = await removeResources(
      [...created.values()],
      'rollback',
      surroundings,
      new AbortController().signal,
    );
    const status = removal.failures.length === 0 ? 'ROLLBACK_COMPLETE' : 'ROLLBACK_FAILED';
    journal.stack(status);
    const causes = failures.length === 0 ? [start] : failures;
    throw new StackError('StackCreateFailed', stack(status, removal.resources), [...causes, ...removal.failures]);
  } finally {
    await customResources.close();
  }
}

/**
 * Creates a stack's ARN. Source:
 * https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/cfn-console-create-stack.html
 */
export function newStackId(
  options: Pick<ProvisionOptions, 'account' | 'region' | 'stackName'> & { readonly random: Random },
): string {
  const { account, region, stackName, random } = options;
  return `arn:${partitionOf(region)}:cloudformation:${region}:${account}:stack/${stackName}/${uuid(random)}`;
}

import type { ForecastChange } from '../../cloudformation/forecast.ts';
import type { Stack, StackEvent, StackStatus } from '../../cloudformation/stack/stack.ts';
import { ServiceError } from '../protocol/service-error.ts';

/** A template as sent, and parsed. */
export interface TemplateText {
  readonly text: string;
  readonly value: unknown;
}

/** The template and the options that an operation applies to a stack. */
export interface Target {
  readonly template: TemplateText;
  /** As given, without the template's defaults. */
  readonly parameters: Readonly<Record<string, string>>;
  readonly tags: Readonly<Record<string, string>>;
  readonly capabilities: readonly string[];
  readonly notificationArns: readonly string[];
  readonly roleArn: string | undefined;
}

export interface ShownParameter {
  readonly given: string;
  /** The value from Parameter Store, if the parameter is read from there. */
  readonly resolved: string | undefined;
}

export interface ChangeSet {
  readonly id: string;
  readonly name: string;
  readonly createdAt: number;
  readonly description: string | undefined;
  readonly target: Target;
  readonly parameters: Readonly<Record<string, ShownParameter>>;
  readonly changes: readonly ForecastChange[];
  /** Logical IDs of deleted resources that it creates again. */
  readonly lost: ReadonlySet<string>;
  status: 'CREATE_COMPLETE' | 'FAILED';
  executionStatus: 'AVAILABLE' | 'UNAVAILABLE' | 'EXECUTE_IN_PROGRESS' | 'EXECUTE_COMPLETE' | 'EXECUTE_FAILED';
  readonly reason: string | undefined;
}

export interface NumberedEvent {
  readonly id: string;
  readonly event: StackEvent;
}

/** A stack as CloudFormation shows it, also during an operation. */
export interface StackRecord {
  readonly name: string;
  /** The stack's ARN. */
  readonly id: string;
  readonly createdAt: number;
  updatedAt: number | undefined;
  deletedAt: number | undefined;
  status: StackStatus;
  reason: string | undefined;
  /** The target of the last successful operation, or of the creation. */
  target: Target | undefined;
  parameters: Readonly<Record<string, ShownParameter>>;
  /** The result of the last operation. `undefined` before the first one ends. */
  stack: Stack | undefined;
  /** Whether a failed creation keeps its resources. @default false */
  disableRollback?: boolean;
  terminationProtection: boolean;
  /** Oldest first. */
  readonly events: NumberedEvent[];
  readonly changeSets: Map<string, ChangeSet>;
  /** Cancels the current operation. */
  cancel: AbortController | undefined;
  /** Resolves when the current operation ends. */
  work: Promise<void> | undefined;
}

/** The account's stacks. As on AWS, a deleted stack can be found only by its ID. */
export class StackBook {
  readonly #records: StackRecord[] = [];

  add(record: StackRecord): void {
    this.#records.push(record);
  }

  /** Returns the stacks that are not deleted. */
  list(): readonly StackRecord[] {
    return this.#records.filter(({ status }) => status !== 'DELETE_COMPLETE');
  }

  all(): readonly StackRecord[] {
    return this.#records;
  }

  find(nameOrId: string): StackRecord | undefined {
    return this.#records.find(
      ({ id, name, status }) => id === nameOrId || (name === nameOrId && status !== 'DELETE_COMPLETE'),
    );
  }

  /** @throws ServiceError `ValidationError`, with AWS's wording because tools search for it */
  get(nameOrId: string): StackRecord {
    const found = this.find(nameOrId);
    if (found !== undefined) return found;
    throw new ServiceError('ValidationError', `Stack with id ${nameOrId} does not exist`);
  }
}

export function isInProgress(status: StackStatus): boolean {
  return status.endsWith('_IN_PROGRESS') && status !== 'REVIEW_IN_PROGRESS';
}

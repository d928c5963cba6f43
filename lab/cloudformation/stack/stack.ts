import type { Json, JsonObject } from '../json.ts';
import type { DeletionPolicy } from '../template/template.ts';

/**
 * A stack at the end of an operation. It is plain data, so another process can load it from JSON and delete the stack.
 */
export interface Stack {
  readonly name: string;
  /** The stack's ARN. */
  readonly id: string;
  readonly account: string;
  readonly region: string;
  readonly status: StackStatus;
  readonly parameters: Readonly<Record<string, string>>;
  readonly outputs: Readonly<Record<string, StackOutput>>;
  /** In the order of their creation, including deleted ones. */
  readonly resources: readonly StackResource[];
  /** Oldest first. */
  readonly events: readonly StackEvent[];
}

export type StackStatus =
  | 'REVIEW_IN_PROGRESS'
  | 'CREATE_IN_PROGRESS'
  | 'CREATE_COMPLETE'
  | 'CREATE_FAILED'
  | 'ROLLBACK_IN_PROGRESS'
  | 'ROLLBACK_COMPLETE'
  | 'ROLLBACK_FAILED'
  | 'DELETE_IN_PROGRESS'
  | 'DELETE_COMPLETE'
  | 'DELETE_FAILED'
  | 'UPDATE_IN_PROGRESS'
  | 'UPDATE_COMPLETE_CLEANUP_IN_PROGRESS'
  | 'UPDATE_COMPLETE'
  | 'UPDATE_ROLLBACK_IN_PROGRESS'
  | 'UPDATE_ROLLBACK_COMPLETE_CLEANUP_IN_PROGRESS'
  | 'UPDATE_ROLLBACK_COMPLETE'
  | 'UPDATE_ROLLBACK_FAILED';

export type ResourceStatus =
  | 'CREATE_IN_PROGRESS'
  | 'CREATE_COMPLETE'
  | 'CREATE_FAILED'
  | 'DELETE_IN_PROGRESS'
  | 'DELETE_COMPLETE'
  | 'DELETE_FAILED'
  | 'DELETE_SKIPPED'
  | 'UPDATE_IN_PROGRESS'
  | 'UPDATE_COMPLETE'
  | 'UPDATE_FAILED';

export interface StackOutput {
  readonly value: Json;
  readonly description: string | undefined;
  readonly exportName: string | undefined;
}

export interface StackResource {
  readonly logicalId: string;
  readonly type: string;
  /** With every intrinsic function resolved. */
  readonly properties: JsonObject;
  /** `undefined` when nothing was created, so that there is nothing to delete. */
  readonly identity: Identity | undefined;
  readonly status: ResourceStatus;
  readonly deletionPolicy: DeletionPolicy;
  /** The stack tags that the resource received. */
  readonly stackTags: Readonly<Record<string, string>>;
  /** Logical IDs of the resources it depends on. It is deleted before them. */
  readonly dependsOn: readonly string[];
}

/** Identifies an existing resource. */
export interface Identity {
  /** The result of Ref. */
  readonly physicalId: string;
  /** The results of Fn::GetAtt. */
  readonly attributes: JsonObject;
  /** The attributes are secret, so never show them. */
  readonly noEcho?: true;
}

/**
 * An event as DescribeStackEvents returns it. The stack's own events have its name and the type
 * AWS::CloudFormation::Stack.
 */
export interface StackEvent {
  /** Milliseconds since the epoch. */
  readonly at: number;
  readonly logicalId: string;
  readonly type: string;
  readonly physicalId: string | undefined;
  readonly status: ResourceStatus | StackStatus;
  readonly reason: string | undefined;
  /** The resource's properties as JSON. The lab has them only where a creation completes, and cuts long ones. */
  readonly properties?: string;
}

/** A stack operation failed. `left` is the remaining stack, and `failures` are the events that caused the failure. */
export class StackError extends Error {
  readonly code: 'StackCreateFailed' | 'StackUpdateFailed' | 'StackDeleteFailed';
  readonly remaining: Stack;
  readonly failures: readonly StackEvent[];
  constructor(code: StackError['code'], left: Stack, failures: readonly StackEvent[]) {
    const causes = failures.map((event) => `  ${event.logicalId} (${event.type}): ${event.reason ?? event.status}`);
    super(`stack ${left.name} is ${left.status}:\n${causes.join('\n')}`);
    this.name = 'StackError';
    this.code = code;
    this.remaining = left;
    this.failures = failures;
  }
}

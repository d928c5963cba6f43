import { Stack, Validations } from 'aws-cdk-lib';
import type { IConstruct } from 'constructs';

/** A resource with a wildcard in a policy, and why it can't be narrower. */
export interface Wildcard {
  /** The wildcard resource exactly as the IAM statement has it, such as `*` or an ARN pattern. */
  readonly resource: string;
  readonly reason: string;
}

/**
 * Acknowledges a finding of cdk-nag's AwsSolutions pack for one construct. This is metadata of the construct and
 * doesn't appear in the template.
 *
 * @param rule e.g. `AwsSolutions-VPC7`
 */
export function acknowledge(construct: IConstruct, rule: string, reason: string): void {
  Validations.of(construct).acknowledge({ id: `AwsSolutions::${rule}`, reason });
}

/** Acknowledges each wildcard in the policies of a role for cdk-nag. */
export function acknowledgeWildcards(role: IConstruct, wildcards: readonly Wildcard[]): void {
  for (const { resource, reason } of wildcards) {
    acknowledge(role, `AwsSolutions-IAM5[Resource::${formatResolved(Stack.of(role).resolve(resource))}]`, reason);
  }
}

/** Formats a resolved value as cdk-nag does in the id of a finding: with references in angle brackets. */
function formatResolved(value: unknown): string {
  if (typeof value === 'string') return value;
  if (typeof value !== 'object' || value === null) return '';
  if ('Ref' in value) return `<${String(value.Ref)}>`;
  if ('Fn::GetAtt' in value && Array.isArray(value['Fn::GetAtt'])) return `<${value['Fn::GetAtt'].join('.')}>`;
  if ('Fn::Join' in value && Array.isArray(value['Fn::Join'])) {
    const [delimiter, items]: unknown[] = value['Fn::Join'];
    return Array.isArray(items) ? items.map(formatResolved).join(String(delimiter)) : '';
  }
  return JSON.stringify(value);
}

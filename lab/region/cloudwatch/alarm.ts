import { z } from 'zod';
import { parseInput, TagList } from '../protocol/input.ts';
import { ServiceError } from '../protocol/service-error.ts';
import { type AlarmSource, METRIC_MATH, ONE_METRIC } from './alarm-source.ts';
import { type AlarmRule, type AlarmState, COMPARISONS, MISSING_DATA } from './evaluation.ts';

/** The lab has no alarms on anomalies or other alarms. */
export interface AlarmDefinition {
  readonly name: string;
  readonly description: string | undefined;
  readonly source: AlarmSource;
  readonly rule: AlarmRule;
  readonly actionsEnabled: boolean;
  /** The ARNs to notify when the alarm enters each state. */
  readonly actions: Readonly<Record<AlarmState, readonly string[]>>;
}

const arns = z.array(z.string().min(1)).max(5).default([]);
const count = z.number().int().positive();

const Put = z.strictObject({
  AlarmName: z.string().min(1).max(255),
  AlarmDescription: z.string().max(1024).optional(),
  ActionsEnabled: z.boolean().default(true),
  AlarmActions: arns,
  OKActions: arns,
  InsufficientDataActions: arns,
  EvaluationPeriods: count,
  DatapointsToAlarm: count.optional(),
  Threshold: z.number(),
  ComparisonOperator: z.enum(COMPARISONS),
  TreatMissingData: z.enum(MISSING_DATA).default('missing'),
  Tags: TagList.default([]),
});

/** @throws ServiceError `ValidationError` with every problem, including unsupported features */
export function readAlarm(input: unknown): { readonly definition: AlarmDefinition; readonly tags: TagList } {
  const hasMath = typeof input === 'object' && input !== null && 'Metrics' in input;
  const put = hasMath
    ? parseInput(Put.extend(METRIC_MATH.shape), input, 'ValidationError')
    : parseInput(Put.extend(ONE_METRIC.shape), input, 'ValidationError');
  const { EvaluationPeriods: evaluationPeriods, DatapointsToAlarm: datapointsToAlarm = evaluationPeriods } = put;
  if (datapointsToAlarm > evaluationPeriods) {
    throw new ServiceError('ValidationError', 'DatapointsToAlarm must not be more than EvaluationPeriods');
  }
  const definition = {
    name: put.AlarmName,
    description: put.AlarmDescription,
    source: (hasMath ? METRIC_MATH : ONE_METRIC).parse(put),
    rule: {
      comparison: put.ComparisonOperator,
      threshold: put.Threshold,
      evaluationPeriods,
      datapointsToAlarm,
      missingData: put.TreatMissingData,
    },
    actionsEnabled: put.ActionsEnabled,
    actions: { ALARM: put.AlarmActions, OK: put.OKActions, INSUFFICIENT_DATA: put.InsufficientDataActions },
  };
  return { definition, tags: put.Tags };
}

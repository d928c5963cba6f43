import { runInNewContext } from 'node:vm';
import { z } from 'zod';
import { type MetricStore, STATISTICS } from './metric-store.ts';

const name = z.string().min(1);
const Period = z.number().int().positive().multipleOf(60);
const Metric = z.strictObject({
  Namespace: name,
  MetricName: name,
  Dimensions: z.array(z.strictObject({ Name: name, Value: name })).default([]),
});
const MetricStat = z.strictObject({ Metric, Period, Stat: z.enum(STATISTICS) });
const query = { Id: z.string().regex(/^[a-z]\w*$/), Label: z.string().optional() };
/** These signs mean the same in JavaScript. */
const Expression = z.string().regex(/^(IF\(|>=|[a-z\d +*,()-])+$/, 'the lab knows only +, -, *, >= and IF');

/** The fields of `PutMetricAlarm` for an alarm on one metric. */
export const ONE_METRIC = z.object({ ...Metric.shape, Period, Statistic: z.enum(STATISTICS) });
/** Those for an alarm on an expression, in the order in which the CDK writes them. */
export const METRIC_MATH = z.object({
  Metrics: z.tuple(
    [z.strictObject({ ...query, Expression, ReturnData: z.literal(true).optional() })],
    z.strictObject({ ...query, MetricStat, ReturnData: z.literal(false) }),
  ),
});

/** What an alarm watches, in the words of the API. */
export type AlarmSource = z.output<typeof ONE_METRIC> | z.output<typeof METRIC_MATH>;

/**
 * Returns one value per period, oldest first. In an expression, a missing value counts as 0 if another metric has one:
 * https://docs.aws.amazon.com/AmazonCloudWatch/latest/monitoring/using-metric-math.html
 */
export function pointsOf(
  source: AlarmSource,
  store: MetricStore,
  range: { readonly periods: number; readonly end: number },
): readonly (number | undefined)[] {
  const read = ({ Metric: metric, Period: seconds, Stat }: z.output<typeof MetricStat>) => {
    const dimensions = Object.fromEntries(metric.Dimensions.map(({ Name, Value }) => [Name, Value]));
    const id = { namespace: metric.Namespace, name: metric.MetricName, dimensions };
    return store.statistics(id, Stat, { ...range, periodMs: seconds * 1000 });
  };
  if (!('Metrics' in source)) return read({ Metric: source, Period: source.Period, Stat: source.Statistic });
  const [result, ...inputs] = source.Metrics;
  const series = inputs.map((input) => ({ id: input.Id, points: read(input.MetricStat) }));
  const IF = (condition: unknown, then: number, otherwise: number) => (condition ? then : otherwise);
  return Array.from({ length: range.periods }, (_, at) => {
    if (series.every(({ points }) => points[at] === undefined)) return undefined;
    const values = Object.fromEntries(series.map(({ id, points }) => [id, points[at] ?? 0]));
    return Number(runInNewContext(result.Expression, { ...values, IF }));
  });
}

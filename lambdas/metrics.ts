import { Metrics } from '@aws-lambda-powertools/metrics';
import { METRIC_DIMENSION, METRIC_NAMESPACE, type Measurement, unitOf } from '../lib/base/metrics.ts';

/**
 * Publishes metrics through the function's log, in CloudWatch's embedded metric format. This needs no call and no
 * permission, and each line has the time of its measurement. All metrics have the one dimension that alarms and graphs
 * use (`lib/base/metrics.ts`).
 */
export function createMetrics(cluster: string): (measurements: readonly Measurement[]) => void {
  const metrics = new Metrics({ namespace: METRIC_NAMESPACE });
  // Powertools adds the dimension `service` by default. It is removed, because CloudWatch treats a metric with another
  // set of dimensions as a different metric, which the alarms and graphs would not see.
  metrics.clearDefaultDimensions();
  metrics.setDefaultDimensions({ [METRIC_DIMENSION]: cluster });
  return (measurements) => {
    for (const { metric, value } of measurements) metrics.addMetric(metric, unitOf(metric), value);
    metrics.publishStoredMetrics();
  };
}

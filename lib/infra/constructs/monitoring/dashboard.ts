import { Stack } from 'aws-cdk-lib';
import * as cloudwatch from 'aws-cdk-lib/aws-cloudwatch';
import type { IApplicationLoadBalancer } from 'aws-cdk-lib/aws-elasticloadbalancingv2';
import type * as lambda from 'aws-cdk-lib/aws-lambda';
import { Construct } from 'constructs';
import { METRIC, type MetricName } from '../../../base/metrics.ts';
import { appGraphs } from './app-graphs.ts';
import { PERIOD, swarmMetric } from './swarm-metrics.ts';

export interface SwarmDashboardProps {
  readonly cluster: string;
  readonly balancer?: IApplicationLoadBalancer | undefined;
  /** The function that repairs the cluster. */
  readonly reconcile: lambda.IFunction;
  /** ARN of the function that draws the cluster. */
  readonly widgetFunctionArn: string;
}

/** The sizes of the widgets, in units of the dashboard's grid, which has 24 columns. */
const WIDTH = 24;
const MAP_HEIGHT = 18;
const GRAPH = { width: 6, height: 5 };

/**
 * A CloudWatch dashboard. It begins with a widget that shows the services and a map of the machines, followed by graphs
 * of the app, the machines and the controller.
 */
export class SwarmDashboard extends Construct {
  /** The dashboard's name. It contains the Region, because the names of dashboards are unique per account. */
  readonly dashboardName: string;

  constructor(scope: Construct, id: string, props: SwarmDashboardProps) {
    super(scope, id);
    const { cluster, reconcile, widgetFunctionArn } = props;
    this.dashboardName = `everswarm-${cluster}-${Stack.of(this).region}`;
    new cloudwatch.Dashboard(this, 'Resource', {
      dashboardName: this.dashboardName,
      widgets: [
        [
          new cloudwatch.CustomWidget({
            functionArn: widgetFunctionArn,
            title: `Swarm ${cluster}`,
            width: WIDTH,
            height: MAP_HEIGHT,
            // The widget shows the current state, so it doesn't depend on its size or the time range.
            updateOnRefresh: true,
            updateOnResize: false,
            updateOnTimeRangeChange: false,
          }),
        ],
        appGraphs(cluster, props.balancer),
        buildClusterGraphs(cluster, reconcile),
      ],
    });
  }
}

function buildClusterGraphs(cluster: string, reconcile: lambda.IFunction): cloudwatch.GraphWidget[] {
  const line = (name: MetricName, label: string, statistic: string): cloudwatch.Metric =>
    swarmMetric(cluster, name, statistic, { label });
  // The controller's run time comes from Lambda's own metric, because that is free, unlike a custom metric.
  const runTime = (label: string, statistic: string): cloudwatch.Metric =>
    reconcile.metricDuration({ label, statistic, period: PERIOD });
  const graph = (
    title: string,
    left: cloudwatch.Metric[],
    label: string,
    more: Partial<cloudwatch.GraphWidgetProps> = {},
  ): cloudwatch.GraphWidget =>
    new cloudwatch.GraphWidget({ ...GRAPH, title, left, leftYAxis: { label, showUnits: false, min: 0 }, ...more });
  const { MINIMUM, MAXIMUM, SUM, AVERAGE } = cloudwatch.Stats;
  return [
    graph(
      'Healthy managers',
      [
        line(METRIC.healthyManagers, 'healthy', MINIMUM),
        line(METRIC.declaredManagers, 'declared', MAXIMUM),
        line(METRIC.silentManagers, 'no answer', MAXIMUM),
      ],
      'managers',
    ),
    graph('Quorum margin', [line(METRIC.quorumMargin, 'managers that can still fail', MINIMUM)], 'managers', {
      leftYAxis: { label: 'managers', showUnits: false },
      leftAnnotations: [{ value: 0, label: 'the next failure ends the quorum', color: cloudwatch.Color.RED }],
    }),
    graph(
      'Healthy workers',
      [line(METRIC.healthyWorkers, 'healthy', MINIMUM), line(METRIC.declaredWorkers, 'declared', MAXIMUM)],
      'machines',
    ),
    graph('Time until whole again', [line(METRIC.secondsToWhole, 'longest', MAXIMUM)], 'seconds'),
    graph(
      'Controller: actions',
      [line(METRIC.actions, 'started', SUM), line(METRIC.failedActions, 'failed', SUM)],
      'actions',
    ),
    graph(
      'Controller: failed launches',
      [line(METRIC.failedLaunches, 'failed', SUM), line(METRIC.parkedSlots, 'next try in hours', MAXIMUM)],
      'launches',
    ),
    graph('Controller: run time', [runTime('longest', MAXIMUM), runTime('mean', AVERAGE)], 'milliseconds'),
    graph('Controller: throttled calls', [line(METRIC.throttles, 'throttled calls', SUM)], 'calls'),
  ];
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterDocument } from '../../../../../lib/aws/ssm/documents/documents.ts';
import { METRIC, METRIC_NAMESPACE } from '../../../../../lib/base/metrics.ts';
import { render, statementsOf } from '../policy.ts';
import { declared, templateOf } from '../synth.ts';

const template = templateOf();
const actionsOf = (role: string) => statementsOf(template, role).flatMap(({ actions }) => actions);

interface Widget {
  readonly type: string;
  readonly width: number;
  readonly properties: {
    readonly endpoint?: string;
    readonly title: string;
    readonly metrics?: readonly (readonly unknown[])[];
    readonly updateOn?: Readonly<Record<string, boolean>>;
  };
}

function dashboard(of = template): { readonly name: string; readonly widgets: readonly Widget[] } {
  const [properties] = Object.values(of.findResources('AWS::CloudWatch::Dashboard')).map((one) => one['Properties']);
  return {
    name: render(properties.DashboardName),
    widgets: JSON.parse(render(properties.DashboardBody)).widgets,
  };
}

test('the function that draws the cluster can only read, and probe machines with read-only documents', () => {
  const allowed = actionsOf('SwarmConsoleLookRole').filter((action) => !action.startsWith('logs:'));
  assert.deepEqual(
    allowed.filter((action) => !/^(ec2|ssm):(Describe|Get|List)|^dynamodb:(GetItem|Query)$/.test(action)),
    ['ssm:SendCommand', 'ssm:SendCommand'],
  );
  const sends = statementsOf(template, 'SwarmConsoleLookRole').filter(({ actions }) =>
    actions.includes('ssm:SendCommand'),
  );
  const documents = sends.find(({ sid }) => sid === 'Run');
  const machines = sends.find(({ sid }) => sid === 'ProbeMachines');
  assert.deepEqual(documents?.resources.map((arn) => arn.split('/').at(-1)).sort(), [
    clusterDocument('demo', 'addresses').name,
    clusterDocument('demo', 'node-list').name,
    clusterDocument('demo', 'probe').name,
    clusterDocument('demo', 'prove').name,
    clusterDocument('demo', 'services').name,
  ]);
  assert.deepEqual(machines?.conditions, { StringEquals: { 'ssm:resourceTag/everswarm:cluster': 'demo' } });
});

test('the function for the buttons can store orders and wake the reconciler, but not change machines', () => {
  const more = actionsOf('SwarmConsoleOrdersRole').filter(
    (action) => !actionsOf('SwarmConsoleLookRole').includes(action),
  );
  assert.deepEqual(more.sort(), ['dynamodb:BatchWriteItem', 'dynamodb:UpdateItem', 'lambda:InvokeFunction']);
  const wake = statementsOf(template, 'SwarmConsoleOrdersRole').find(({ sid }) => sid === 'Wake');
  assert.match(wake?.resources.join() ?? '', /^\$\{SwarmControllerReconcileFunction\w+\.Arn\}$/);
});

test('no AWS service can invoke the console’s functions, and the widget knows the function for orders', () => {
  const permitted = Object.values(template.findResources('AWS::Lambda::Permission')).map((one) =>
    render(one['Properties'].FunctionName),
  );
  assert.ok(permitted.every((name) => !name.includes('Console')));
  const variables = Object.entries(template.findResources('AWS::Lambda::Function'))
    .filter(([id]) => id.startsWith('SwarmConsoleLook'))
    .map(([, one]) => render(one['Properties'].Environment.Variables.EVERSWARM_ORDERS_FUNCTION));
  assert.match(variables.join(), /^\$\{SwarmConsoleOrdersFunction\w+\.Arn\}$/);
});

test('the dashboard’s name has cluster and Region, and its map is redrawn only on refresh', () => {
  const { name, widgets } = dashboard();
  assert.match(name, /^everswarm-demo-\$\{AWS::Region\}$/);
  const [map, , ...graphs] = widgets;
  assert.deepEqual([map?.type, map?.width], ['custom', 24]);
  assert.match(map?.properties.endpoint ?? '', /^\$\{SwarmConsoleLookFunction\w+\.Arn\}$/);
  assert.deepEqual(map?.properties.updateOn, { refresh: true, resize: false, timeRange: false });
  assert.ok(graphs.every(({ type }) => type === 'metric'));
});

test('graphs of the app follow the map, and only a load balancer gets those of requests', () => {
  const [, cpu] = dashboard().widgets;
  assert.deepEqual([cpu?.type, cpu?.width], ['explorer', 24]);
  assert.match(JSON.stringify(cpu), /"CPUUtilization".*"labels":\[\{"key":"everswarm:cluster","value":"demo"\}\]/);
  const groups = 'groups: { managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10] } } }';
  const spec = declared(`cluster: demo\nnetwork: { cidr: 10.42.0.0/16 }\n${groups}\ningress: {}`);
  const { widgets } = dashboard(templateOf({ spec }));
  assert.deepEqual(
    widgets.slice(0, 5).map(({ type }) => type),
    ['custom', 'metric', 'metric', 'metric', 'explorer'],
  );
  const read = widgets.slice(1, 4).flatMap(({ properties }) => properties.metrics ?? []);
  assert.deepEqual(
    [...new Set(read.map(([, metric]) => metric))],
    [
      'RequestCount',
      'HTTPCode_Target_5XX_Count',
      'HTTPCode_ELB_5XX_Count',
      'HTTPCode_Target_4XX_Count',
      'TargetResponseTime',
    ],
  );
  for (const [namespace, , dimension, value] of read) {
    assert.match(`${namespace} ${dimension} ${value}`, /^AWS\/ApplicationELB LoadBalancer .*LoadBalancerFullName/);
  }
});

test("the controller's graphs come last, and say whose they are", () => {
  const titles = dashboard().widgets.map(({ properties }) => properties.title);
  assert.deepEqual(
    titles.filter((title) => title.startsWith('Controller: ')),
    titles.slice(-4),
  );
});

test('each graph shows published metrics of this cluster, and the most important ones are there', () => {
  const names: ReadonlySet<unknown> = new Set(Object.values(METRIC));
  const read = dashboard().widgets.flatMap(({ type, properties }) => (type === 'metric' && properties.metrics) || []);
  for (const [namespace, metric, dimension, value] of read) {
    if (namespace === 'AWS/Lambda') {
      assert.deepEqual([metric, dimension], ['Duration', 'FunctionName']);
      assert.match(String(value), /^\$\{SwarmControllerReconcileFunction\w+\}$/);
      continue;
    }
    assert.deepEqual([namespace, dimension, value], [METRIC_NAMESPACE, 'Cluster', 'demo']);
    assert.ok(names.has(metric), String(metric));
  }
  const shown = new Set(read.map(([, metric]) => metric));
  const { healthyManagers, declaredManagers, quorumMargin, secondsToWhole, actions, throttles } = METRIC;
  const most = [healthyManagers, declaredManagers, quorumMargin, secondsToWhole, actions, throttles];
  for (const metric of [...most, METRIC.failedLaunches]) assert.ok(shown.has(metric), metric);
});

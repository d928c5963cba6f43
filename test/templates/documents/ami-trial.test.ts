import assert from 'node:assert/strict';
import { it } from 'node:test';
import { documentScript } from '../../../lib/aws/ssm/documents/documents.ts';
import { parsePlaces } from '../../../lib/controller/observe/reports/trial-report.ts';
import { StubMachine } from '../../lib/aws/machine.ts';
import { ME } from '../../lib/aws/ssm/documents/manager-machine.ts';

const task = (NodeID: string | undefined, State: string, age = 10) => ({
  ServiceID: 's1',
  NodeID,
  Status: { State },
  DesiredState: State === 'failed' || State === 'rejected' ? 'shutdown' : 'running',
  CreatedAt: new Date(Date.now() - age * 1000).toISOString(),
});

it('ami-trial counts the tasks of the new machine, and only a release changes the version', async () => {
  await using made = await StubMachine.create();
  await made.serveEngine();
  await made.stub('systemctl', 'echo active');
  await made.stub('curl', `case "$*" in */tasks*) cat tasks ;; */services*) cat services ;; *) echo ${ME} ;; esac`);
  const here = [task('new', 'running'), task('new', 'rejected'), task('new', 'failed', 5_000)];
  const elsewhere = [task('a', 'running'), task('b', 'starting'), task(undefined, 'pending')];
  await made.put('tasks', JSON.stringify([...here, ...elsewhere]));
  const script = documentScript('demo', 'ami-trial', made.paths);
  const placesWith = async (Image: string, ForceUpdate: number) => {
    const Spec = {
      Name: 'web',
      Mode: { Replicated: { Replicas: 1 } },
      TaskTemplate: { ContainerSpec: { Image }, ForceUpdate },
    };
    await made.put('services', JSON.stringify([{ ID: 's1', Spec }]));
    const ran = await made.run(script.replace('{{ step }}', 'places').replace('{{ candidate }}', 'new:1000'));
    return parsePlaces(ran.stdout, ME)?.get('web') ?? assert.fail(ran.stderr);
  };
  const { version, ...places } = await placesWith('web:1', 0);
  assert.deepEqual(places, { runningHere: 1, failedHere: 1, troubledNodes: ['new', 'b'] });
  assert.equal((await placesWith('web:1', 1)).version, version);
  assert.notEqual((await placesWith('web:2', 0)).version, version);
});

it('ami-trial leaves out work that Swarm does not restart, unless it has ended on the new AMI', async () => {
  await using made = await StubMachine.create();
  await made.serveEngine();
  await made.stub('systemctl', 'echo active');
  await made.stub('curl', `case "$*" in */tasks*) cat tasks ;; */services*) cat services ;; *) echo ${ME} ;; esac`);
  const policy = (Condition: string, MaxAttempts = 0) => ({
    TaskTemplate: { RestartPolicy: { Condition, MaxAttempts } },
  });
  const ended = (node: string, state: string, age: number) => {
    const one = task(node, state, age);
    // The machine has just registered with a leader, which renews `UpdatedAt`.
    const times = { Status: { State: state, Timestamp: one.CreatedAt }, UpdatedAt: new Date().toISOString() };
    return { ...one, DesiredState: 'shutdown', ...times };
  };
  const [running, drained] = [task('old', 'running'), ended('new', 'shutdown', 1_100)];
  const cases = {
    'no-restart': [policy('none'), running],
    'no-restart-with-port': [{ ...policy('none'), EndpointSpec: { Ports: [{ PublishedPort: 80 }] } }, running],
    migration: [{ ...policy('on-failure', 2), Labels: { 'everswarm.runs': 'once' } }, running],
    'one-off': [{ Labels: { 'everswarm.once': '' } }, running],
    job: [{ Mode: { ReplicatedJob: {} } }, running],
    'attempts-used-by-drain': [policy('on-failure', 2), drained],
    'attempts-left': [policy('on-failure', 2), drained, task(undefined, 'pending')],
    'attempts-used-on-new-ami': [policy('on-failure', 2), drained, ended('new', 'failed', 50)],
    // Swarm creates this task during the drain, before the new machine is launched.
    'attempts-used-since-drain': [
      policy('on-failure', 2),
      { ...ended('new', 'failed', 50), CreatedAt: drained.CreatedAt },
    ],
    'attempts-used-on-previous-ami': [policy('on-failure', 2), ended('new', 'failed', 1_200)],
    server: [policy('any'), drained],
  };
  const entries = Object.entries(cases);
  const common = { Mode: { Replicated: { Replicas: 1 } }, TaskTemplate: {} };
  const services = entries.map(([Name, [spec]]) => ({ ID: Name, Spec: { Name, ...common, ...spec } }));
  const tasks = entries.flatMap(([ServiceID, [, ...own]]) => own.map((one) => ({ ...one, ServiceID, Slot: 1 })));
  await made.put('services', JSON.stringify(services));
  await made.put('tasks', JSON.stringify(tasks));
  const script = documentScript('demo', 'ami-trial', made.paths);
  const ran = await made.run(script.replace('{{ step }}', 'places').replace('{{ candidate }}', 'new:1000'));
  const listed = parsePlaces(ran.stdout, ME) ?? assert.fail(ran.stderr);
  assert.deepEqual(
    [...listed.keys()],
    ['attempts-left', 'attempts-used-on-new-ami', 'attempts-used-since-drain', 'server'],
  );
});

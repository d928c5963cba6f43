// biome-ignore-all lint/suspicious/noTemplateCurlyInString: Compose files have such variables
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { canRunRealMachines } from '../../lab/state.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';

const OTHER_PROCESSOR = process.arch === 'arm64' ? 'amd64' : 'arm64';
const HOST = '127.0.0.1:5047';

/** A registry that describes the image `other`, denies `private`, and has no other one. */
const REGISTRY = `
import hashlib, http.server, json
def digest(body): return "sha256:" + hashlib.sha256(body).hexdigest()
KIND = "application/vnd.docker.distribution.manifest.list.v2+json"
ENTRY = {"mediaType": KIND, "size": 1, "digest": digest(b""), "platform": {"architecture": "${OTHER_PROCESSOR}", "os": "linux"}}
LIST = json.dumps({"schemaVersion": 2, "mediaType": KIND, "manifests": [ENTRY]}).encode()
class Registry(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status, code = (403, "DENIED") if "/private/" in self.path else (404, "MANIFEST_UNKNOWN")
        body, kind = json.dumps({"errors": [{"code": code}]}).encode(), "application/json"
        if self.path == "/v2/" or "/other/" in self.path:
            status, body, kind = 200, LIST, KIND
        self.send_response(status)
        for header in ("Content-Type", kind), ("Content-Length", len(body)), ("Docker-Content-Digest", digest(body)):
            self.send_header(*header)
        self.end_headers()
        if self.command == "GET": self.wfile.write(body)
    do_HEAD = do_GET
    def handle(self):
        # Docker tries TLS first.
        if self.rfile.peek(1)[:1].isalpha(): super().handle()
http.server.ThreadingHTTPServer(("127.0.0.1", 5047), Registry).serve_forever()
`;

const IDLE = 'image: busybox, init: true, command: sleep 9999';

const REFUSED = `
services:
  good: { ${IDLE} }
  small: { ${IDLE}, deploy: { resources: { limits: { memory: 1M } } } }
  placed: { ${IDLE}, deploy: { placement: { constraints: [node.role = worker] } } }
  other: { image: "${HOST}/other:1" }
  missing: { image: "${HOST}/missing:1" }
`;

const UNCERTAIN = `
services:
  loaded: { image: "${HOST}/loaded:1" }
  private: { image: "${HOST}/private:1" }
`;

const inNetwork = (network: string) => `
services:
  web: { ${IDLE}, networks: [inner], deploy: { mode: global, placement: { constraints: [node.role == manager] } } }
networks: { inner: { ${network} } }
`;

const CHECKED = `
services:
  web:
    { ${IDLE}, healthcheck: { test: "test \${RELEASE:-1} != bad", interval: 1s, retries: 1, timeout: 30s },
      deploy: { update_config: { order: start-first } } }
`;

const shopWith = (name: string) => `
services:
  web: { ${IDLE}, environment: [RELEASE], secrets: [key], configs: [motd] }
  ${name}: { ${IDLE} }
  migrate: { image: busybox, command: "echo \${RELEASE}", deploy: { restart_policy: { condition: on-failure } } }
  check: { image: busybox, init: true, command: "sh -c 'test \${RELEASE} != bad && sleep 9999'" }
secrets: { key: { environment: RELEASE } }
configs: { motd: { environment: RELEASE } }
`;

describe('bad deployments on real engines', {
  skip: !canRunRealMachines() && 'simulated machines have no Docker',
}, () => {
  const { get, lastTests } = sharedCluster('releases');
  let folder: ServiceFolder;
  let managers: readonly string[] = [];
  const on = (id: string, script: string, ...words: string[]) =>
    get().stage.engines.run(id, ['bash', '-c', script, 'bash', ...words]);
  const docker = async (...words: string[]) => (await get().stage.engines.onAnyManager(['docker', ...words])).trim();
  const plainDeploy = (stack: string, compose: string, { id = managers[0] ?? '', release = '1' } = {}) =>
    on(id, 'RELEASE=$3 docker stack deploy --detach --compose-file - "$1" <<< "$2"', stack, compose, release);
  const list = (kind: string, stack: string) =>
    docker(kind, 'ls', '--format', '{{.Name}}', '--filter', `label=com.docker.stack.namespace=${stack}`);
  const tasksOf = (service: string) => docker('service', 'ps', '--format', '{{.ID}} {{.CurrentState}}', service);
  const untilRuns = (service: string) =>
    get().progress.until(`${service} runs`, 120, async () => /^(\S+) Running/m.exec(await tasksOf(service))?.[1]);

  const untilUpdate = (service: string, state: string) =>
    get().progress.until(`the update of ${service} is in the state ${state}`, 120, async () => {
      const status = await docker('service', 'inspect', '--format', '{{json .UpdateStatus}}', service);
      return status.includes(`"State":"${state}`) || undefined;
    });

  /** Runs a command, checks its exit code, and returns all that it printed. */
  async function ends(code: number, line: string, release = '1'): Promise<string> {
    const ended = await folder.everswarm(line.split(' '), { env: { RELEASE: release } });
    assert.equal(ended.code, code, `${line}\n${ended.stdout}${ended.stderr}`);
    return ended.stdout + ended.stderr;
  }

  before(async () => {
    folder = await ServiceFolder.create(get().stage);
    managers = (await get().stage.machines.running('managers')).map(({ id }) => id);
    const start = 'systemd-run --collect --unit registry python3 -c "$1"';
    const listens = 'until (: < /dev/tcp/127.0.0.1/5047) 2> /dev/null; do sleep 0.1; done';
    await Promise.all(managers.map((id) => on(id, `${start} && ${listens}`, REGISTRY)));
  });
  after(async () => {
    await Promise.all(managers.map((id) => on(id, 'systemctl stop registry')));
    await folder?.[Symbol.asyncDispose]();
  });

  describe('side by side', { concurrency: true }, () => {
    it('do not follow from `scale` and `restart`, which change only what they name', async () => {
      await folder.write('hands.yaml', `services: { web: { ${IDLE} }, other: { ${IDLE} } }`);
      assert.match(await ends(0, 'deploy hands -f hands.yaml --yes'), /\+ web/);
      const [first, other] = [await untilRuns('hands_web'), await untilRuns('hands_other')];
      await ends(0, 'scale hands_web=2 --yes');
      assert.match(await tasksOf('hands_web'), new RegExp(`^${first} Running`, 'm'));
      await ends(0, 'restart hands_web --yes');
      assert.doesNotMatch(await tasksOf('hands_web'), new RegExp(`^${first} Running`, 'm'));
      assert.equal(await untilRuns('hands_other'), other);
      const plan = await ends(0, 'deploy hands -f hands.yaml --dry-run');
      assert.match(plan, /~ web +replicas 2 → 1\n.*unchanged: other\n/s);
      assert.doesNotMatch(plan, /start again/);
    });

    it('are refused before any change, where Docker deploys them in part', async () => {
      await folder.write('refused.yaml', REFUSED);
      const said = await ends(2, 'deploy refused -f refused.yaml --yes');
      assert.match(said, /has 4 problems/);
      assert.match(said, /small\.deploy\.resources\n.*at least 4MiB/);
      assert.match(said, /placed\.deploy\.placement\n.*is refused by Swarm/);
      assert.match(
        said,
        new RegExp(`other\\.image\\n.*is built for .*linux/${OTHER_PROCESSOR}.*, but the machines of`),
      );
      assert.match(said, /missing\.image\n.*is not in its registry, and no machine has it/);
      for (const kind of ['service', 'network', 'config']) assert.equal(await list(kind, 'refused'), '');
      assert.notEqual((await plainDeploy('refused', REFUSED)).code, 0);
      assert.equal(await list('network', 'refused'), 'refused_default');
      await ends(0, 'remove refused --yes');

      const [worker] = await get().stage.machines.running('workers');
      await on(worker?.id ?? '', `docker tag busybox ${HOST}/loaded:1`);
      await folder.write('uncertain.yaml', UNCERTAIN);
      const noted = await ends(5, 'deploy uncertain -f uncertain.yaml');
      await on(worker?.id ?? '', `docker rmi ${HOST}/loaded:1`);
      assert.match(noted, /loaded:1: not in the registry, so only machines that have/);
      assert.match(noted, /private:1: not checked, because the registry denies access/);
    });

    it("leave nothing that blocks the corrected file or hides from remove, although Docker's do", async () => {
      for (const id of managers)
        assert.notEqual((await plainDeploy('fixed', inNetwork('driver: bridge'), { id })).code, 0);
      await folder.write('fixed.yaml', inNetwork(''));
      assert.match(await ends(0, 'deploy fixed -f fixed.yaml --yes'), /web: 3 of 3 running/);

      const id = managers.at(-1) ?? '';
      await plainDeploy('left', inNetwork('driver: bridge'), { id });
      assert.match(await ends(0, 'remove left --yes'), /left has no services, but a deployment has left networks/);
      assert.equal((await on(id, 'docker network ls --quiet --filter name=left_')).stdout, '');
    });

    it('fail each time, and the task of the old version stays', async () => {
      await folder.write('checked.yaml', CHECKED);
      await plainDeploy('checked', CHECKED);
      const old = await untilRuns('checked_web');
      assert.match(await ends(0, 'deploy checked -f checked.yaml'), /nothing to change/);
      assert.match(await ends(1, 'deploy checked -f checked.yaml --yes', 'bad'), /Swarm rolled it back/);
      await plainDeploy('checked', CHECKED, { release: 'bad' });
      await untilUpdate('checked_web', 'paused');
      assert.match(await ends(1, 'deploy checked -f checked.yaml --yes', 'bad'), /tasks start again/);
      assert.equal(await untilRuns('checked_web'), old);
      await ends(0, 'rollback checked --yes');
    });

    it('are undone by one command, which needs no files and runs no migration', async () => {
      await folder.write('back.yaml', shopWith('pruned'));
      await ends(0, 'deploy back -f back.yaml --yes', 'one');
      await folder.write('back.yaml', shopWith('added'));
      await ends(1, 'deploy back -f back.yaml --yes --prune', 'bad');
      // Swarm itself remembers only one former spec of a service.
      await folder.write('back.yaml', shopWith('added').replace('[RELEASE]', '[RELEASE, MORE=1]'));
      await ends(0, 'deploy back -f back.yaml --yes --no-wait', 'bad');
      await untilUpdate('back_check', 'rollback');
      await folder.write('back.yaml', '');
      const migrations = (await tasksOf('back_migrate')).split('\n').length;

      await ends(0, 'rollback back --yes');
      assert.deepEqual((await list('service', 'back')).split('\n'), [
        'back_check',
        'back_migrate',
        'back_pruned',
        'back_web',
      ]);
      for (const file of ['/run/secrets/key', '/motd']) {
        assert.deepEqual(await folder.readInContainers('back_web', file), ['one']);
      }
      const variables = await docker(
        'service',
        'inspect',
        '--format',
        '{{.Spec.TaskTemplate.ContainerSpec.Env}}',
        'back_web',
      );
      assert.equal(variables, '[RELEASE=one]');
      assert.equal((await tasksOf('back_migrate')).split('\n').length, migrations);
      await ends(0, 'remove back --yes');
      assert.equal(await list('config', 'back'), '');
    });
  });

  lastTests();
});

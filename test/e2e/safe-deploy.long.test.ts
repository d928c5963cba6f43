// biome-ignore-all lint/suspicious/noTemplateCurlyInString: Compose files have such variables
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { canRunRealMachines } from '../../lab/state.ts';
import { sharedCluster } from './deployed-cluster.ts';
import { ServiceFolder } from './service-folder.ts';
import { IDLE, stackCommands } from './stack-commands.ts';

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

describe('bad deployments on real engines', {
  skip: !canRunRealMachines() && 'simulated machines have no Docker',
}, () => {
  const { get, lastTests } = sharedCluster('releases');
  let folder: ServiceFolder;
  let managers: readonly string[] = [];
  const on = (id: string, script: string, ...words: string[]) =>
    get().stage.engines.run(id, ['bash', '-c', script, 'bash', ...words]);
  const plainDeploy = (stack: string, compose: string, { id = managers[0] ?? '', release = '1' } = {}) =>
    on(id, 'RELEASE=$3 docker stack deploy --detach --compose-file - "$1" <<< "$2"', stack, compose, release);
  const { list, tasksOf, untilRuns, untilUpdate, ends } = stackCommands(get, () => folder);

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
      assert.match(await ends(1, 'deploy checked -f checked.yaml --yes --no-rollback', 'bad'), /Swarm rolled it back/);
      await plainDeploy('checked', CHECKED, { release: 'bad' });
      await untilUpdate('checked_web', 'paused');
      assert.match(await ends(1, 'deploy checked -f checked.yaml --yes --no-rollback', 'bad'), /tasks start again/);
      assert.equal(await untilRuns('checked_web'), old);
      await ends(0, 'rollback checked --yes');
    });
  });

  lastTests();
});

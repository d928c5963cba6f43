import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { join } from 'node:path';
import { CreateHostedZoneCommand } from '@aws-sdk/client-route-53';
import type { DomainSpec, IngressSpec } from '../../../lib/spec/spec.ts';
import { deployedStage } from '../../demo/deployed-stage.ts';
import { Progress } from '../../demo/progress.ts';
import { deployStack } from '../../deploy-stack.ts';
import { DEFAULT_DOCKER } from '../../machines/image/recipe.ts';
import { synthesise } from '../../synthesise.ts';
import { withLab } from '../with-lab.ts';
import { declare, Shop } from './shop.ts';

/**
 * Measures how many requests of a domain fail while other domains come and go: `npm run bench -- domains`. Needs real
 * engines, so root on Linux.
 */
const NAME = 'bench-domains';
const SIZE = { workers: 0, instanceType: 't4g.small' } as const;

async function runBenchmark(directory: string, progress: Progress): Promise<void> {
  const output = join(directory, 'cdk.out');
  const stage = await deployedStage(NAME, progress, { spec: await declare(directory, SIZE), output });
  const { endpoint, authorities } = stage.lab.state;
  const inZone = async (domain: string): Promise<DomainSpec> => {
    const command = new CreateHostedZoneCommand({ Name: domain, CallerReference: domain });
    const { HostedZone } = await stage.clients.route53.send(command);
    return { domain, zone: HostedZone?.Id?.replace('/hostedzone/', ''), apex: true };
  };
  const deploy = async (ingress: IngressSpec) => {
    const assembly = await synthesise({ spec: await declare(directory, { ...SIZE, ingress }), output });
    const onLine = (line: string) => /FAILED/.test(line) && progress.say(line);
    await progress.during('cdk deploy', deployStack({ endpoint, assembly, onLine }));
  };
  const [com, org] = [await inZone('example.com'), await inZone('example.org')];
  await deploy(com);
  await using shop = await Shop.create(stage, directory, progress);
  await shop.deploy(1);
  const ca = authorities && (await readFile(authorities));
  const show = async (host: string) => {
    const request = get({
      host: shop.address,
      servername: host,
      path: '/a/b?c=1',
      headers: { host },
      ca,
      agent: false,
    });
    const said = await once(request, 'response').then(([answer]: IncomingMessage[]) => {
      return `${answer?.statusCode} ${answer?.headers.location ?? ''}`;
    }, String);
    request.destroy();
    progress.say(`  https://${host}/a/b?c=1: ${said}`);
  };
  const steps: readonly (readonly [string, IngressSpec])[] = [
    ['a second domain comes', { ...com, www: 'redirect', others: [{ ...org, www: 'main' }] }],
    ['the second domain goes', { ...com, www: 'main' }],
  ];
  for (const [what, ingress] of steps) {
    await shop.during(what, () => deploy(ingress));
    for (const host of ['example.com', 'www.example.com', 'example.org', 'www.example.org']) await show(host);
  }
  stage.close();
}

const progress = new Progress(process.stdout, { coloured: false, measures: true });
await withLab({ name: NAME, docker: DEFAULT_DOCKER }, progress, (directory) => runBenchmark(directory, progress));

// Runs in the guest, which is the lab's computer here. It boots one machine, and runs in it each script that is posted
// to port 7002. An empty script removes the lab.
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { createRealFleet } from '../../lab/machines/real/fleet.ts';
import { FakeRegion } from '../lab/machines/fake-region.ts';
import { GUEST } from './names.ts';

const { instanceId, address, stateVolume } = GUEST;
const order = {
  instanceId,
  privateIp: address,
  macAddress: '02:00:00:00:00:0a',
  vpcCidr: '10.42.0.0/16',
  memoryMiB: 1024,
};
const gatewaySocket = '/run/gateway.sock';
const region = new FakeRegion();
await region.listen(gatewaySocket);
region.put(address, { ...order, userData: readFileSync('/mnt/user-data', 'utf8') });

const fleet = createRealFleet({
  name: 'inner',
  gatewaySocket,
  stateDirectory: '/mnt/state',
  cacheDirectory: '/mnt/cache',
});
await fleet.prepare(console.log);
await fleet.createVolume(stateVolume, 1);
await fleet.boot(order);
await fleet.attach(instanceId, stateVolume);

createServer(async (request, response) => {
  const script = await text(request);
  if (script === '') return response.end(await fleet.destroy());
  const { stdout, stderr } = await fleet.exec(instanceId, ['bash', '-c', script]);
  return response.end(stdout + stderr);
}).listen(7002, address, () => console.log('the machine has started'));

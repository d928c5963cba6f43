import assert from 'node:assert/strict';
import { startLabServer } from '../../../../../lab/lab-server.ts';
import { MACHINE_PATHS } from '../../../../../lib/aws/boot/machine-paths.ts';
import { terminalDocument } from '../../../../../lib/aws/ssm/documents/terminal-document.ts';
import { commanded } from '../../../../lab/region/support/commanded.ts';

const noPage = async () => ({ status: 404, headers: {}, body: '' });

/**
 * A lab whose machine runs the real program of the terminal on this computer.
 * @param socket where the test's stand-in for the engine listens
 */
export async function programMachine(resources: AsyncDisposableStack, socket: string) {
  const { lab, instanceId, connect } = await commanded();
  const server = await startLabServer(lab.region, { control: noPage, console: noPage }, 0);
  resources.defer(() => server.close());
  const { name, content } = terminalDocument('demo');
  const Content = content.replace(MACHINE_PATHS.dockerSocket, socket);
  assert.ok(Content.includes(socket) && !Content.includes(MACHINE_PATHS.dockerSocket));
  await lab.ssm.createDocument({ Name: name, DocumentType: 'Session', Content });
  connect();
  const credentials = { AWS_ACCESS_KEY_ID: 'TEST', AWS_SECRET_ACCESS_KEY: 'TEST', AWS_REGION: 'us-east-1' };
  return { PATH: process.env['PATH'], ...credentials, AWS_ENDPOINT_URL: server.url, MACHINE: instanceId };
}

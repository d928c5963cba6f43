// Forwards free ports to those in the arguments, in a container on the machine in the variable MACHINE.
import { createAwsClients } from '../../../../../lib/aws/clients.ts';
import type { CommandContext } from '../../../../../lib/cli/command-context.ts';
import { forwardPorts } from '../../../../../lib/cli/commands/services/forward.ts';
import { systemWorld } from '../../../../../lib/cli/system/system-world.ts';
import { openTunnelOn } from '../../../../../lib/services/swarm/terminal/tunnel.ts';

const world = systemWorld('test');
await forwardPorts({ world, terminal: world.terminal, format: 'table' } as CommandContext, {
  service: 'shop_db',
  ports: process.argv.slice(2).map((port) => ({ local: 0, remote: Number(port) })),
  open: () => openTunnelOn({ cluster: 'demo', aws: createAwsClients() }, process.env['MACHINE'] ?? '', 'one'),
});

// Forwards free ports to those in the arguments, in a container on the machine in the variable MACHINE.
import { createAwsClients } from '../../../../../lib/aws/clients.ts';
import { Mask } from '../../../../../lib/base/text/mask.ts';
import { forwardPorts } from '../../../../../lib/cli/commands/services/forward.ts';
import { systemWorld } from '../../../../../lib/cli/system/system-world.ts';
import { LiveLine } from '../../../../../lib/cli/terminal/live-line.ts';
import { masked } from '../../../../../lib/cli/terminal/masked.ts';
import { openTunnelOn } from '../../../../../lib/services/swarm/terminal/tunnel.ts';

const world = systemWorld('test');
const mask = new Mask();
const terminal = masked(world.terminal, mask, 'table');
const live = new LiveLine(world.terminal, world.clock);
await forwardPorts(
  { world, terminal, mask, format: 'table', live },
  {
    service: 'shop_db',
    ports: process.argv.slice(2).map((port) => ({ local: 0, remote: Number(port) })),
    open: () => openTunnelOn({ cluster: 'demo', aws: createAwsClients() }, process.env['MACHINE'] ?? '', 'one'),
  },
);

import * as z from 'zod';
import { type CostEstimate, estimateCost } from '../../../spec/cost/estimate.ts';
import { type OwnPrices, PRICE_LIST, UnknownPriceError } from '../../../spec/cost/prices.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { PRICE_OPTION, readCustomPrices } from '../../system/own-prices.ts';
import { print } from '../../terminal/output.ts';
import { costLines } from '../../views/cost-view.ts';
import { parseDiskSize } from '../volumes/disk-size.ts';
import { DEFAULT_FILE, FILE_OPTION, readSpecFile } from './read-spec-file.ts';

const OPTIONS = z.object({
  file: z.string().default(DEFAULT_FILE),
  price: z.array(z.string()).optional(),
  disk: z.array(z.string()).default([]),
});

export const cost: CommandDefinition = {
  detail: [
    'It needs no AWS account. `everswarm cluster plan` shows the difference that a change makes.',
    `The prices are those of ${PRICE_LIST.region}. For another Region, set your own: \`everswarm docs cost\` shows how.`,
  ],
  options: [
    FILE_OPTION,
    {
      flags: '--disk <size>',
      what: "count the disk of a service's volume and its snapshots, e.g. 10G",
      repeatable: true,
    },
    PRICE_OPTION,
  ],
  examples: [
    { line: 'cluster cost', what: 'show what swarm.yaml costs' },
    { line: 'cluster cost --price t4g.small=0.0192 --price gp3=0.0952', what: 'use the prices of another Region' },
    { line: 'cluster cost --disk 10G --disk 100G', what: 'count two volumes of services' },
    { line: 'cluster cost -o json', what: 'print the amounts for a program' },
  ],
  async run(context, args) {
    const { file, price, disk } = parseOptions(args, OPTIONS);
    const customPrices = readCustomPrices(context.world, price);
    const sizes = disk.map((text) => parseDiskSize('--disk', text));
    const spec = await readSpecFile(context, file);
    const estimate = estimateOrRefuse(spec, customPrices, sizes);
    const { cluster } = spec;
    const { paint, terminal } = context;
    print(context, {
      data: { cluster, currency: 'USD', prices: { ...PRICE_LIST, own: Object.fromEntries(customPrices) }, ...estimate },
      lines: () => costLines(spec, estimate, customPrices, { paint, columns: terminal.columns }),
    });
    return EXIT.done;
  },
};

/** Estimates what the cluster costs a month. @throws CliError `usage` for an instance type without a price */
function estimateOrRefuse(spec: ClusterSpec, customPrices: OwnPrices, diskSizes: readonly number[]): CostEstimate {
  try {
    return estimateCost(spec, customPrices, diskSizes);
  } catch (error) {
    if (!(error instanceof UnknownPriceError)) throw error;
    const remedy = `Add what it costs an hour: --price ${error.instanceType}=<dollars>`;
    throw new CliError(EXIT.usage, error.message, remedy);
  }
}

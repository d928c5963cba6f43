import { type OwnPrices, UNIT_PRICES } from '../../spec/cost/prices.ts';
import { INSTANCE_TYPE } from '../../spec/groups/instance-type.ts';
import { CliError } from '../cli-error.ts';
import type { CliWorld } from '../command-context.ts';
import { EXIT } from '../exit-codes.ts';

/** The variable with the user's own prices, such as `t4g.small=0.0192 gp3=0.0952`. */
const VARIABLE = 'EVERSWARM_PRICES';

export const PRICE_OPTION = {
  flags: '--price <name=dollars>',
  what: `your own price, e.g. t4g.small=0.0192 for an hour [${VARIABLE}]`,
  repeatable: true,
} as const;

/**
 * The user's own prices from EVERSWARM_PRICES and from `--price`, which overrides the variable. @throws CliError
 * `usage`
 */
export function readCustomPrices({ variables }: CliWorld, priceOptions: readonly string[] = []): OwnPrices {
  const declared = (variables[VARIABLE] ?? '').split(/[\s,]+/).filter((word) => word !== '');
  return new Map([
    ...declared.map((word) => parsePrice(word, VARIABLE)),
    ...priceOptions.map((word) => parsePrice(word, '--price')),
  ]);
}

function parsePrice(word: string, source: string): readonly [name: string, dollars: number] {
  const [, name = '', dollars = ''] = /^([^=]+)=(\d+(?:\.\d+)?|\.\d+)$/.exec(word) ?? [];
  if (dollars !== '' && (INSTANCE_TYPE.test(name) || Object.hasOwn(UNIT_PRICES, name))) return [name, Number(dollars)];
  const names = Object.keys(UNIT_PRICES).join(', ');
  const remedy = `Use an instance type or one of ${names}, and dollars: t4g.small=0.0192.`;
  throw new CliError(EXIT.usage, `${source} has ${word}`, remedy);
}

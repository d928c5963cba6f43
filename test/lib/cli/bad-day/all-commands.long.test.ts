import { describe } from 'node:test';
import { CASES } from './commands.ts';
import { tryOnBadDays } from './trial.ts';

describe('each command, with each of its calls denied, and with slow managers', () => {
  for (const one of CASES) tryOnBadDays(one);
});

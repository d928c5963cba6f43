import { READING_LABEL, STACK_LABEL } from '../../../base/names.ts';
import { readingOf } from '../../compose/variables/env-reading.ts';
import { withValue } from '../../docker/service-spec.ts';
import type { ServiceRule } from '../rule.ts';

/** Stores in the Swarm that a stack has Compose's reading of `env_file`. */
export const recordReading: ServiceRule = ({ spec }, { results, stack, known }) => {
  const running = known.services.filter(({ labels }) => labels[STACK_LABEL] === stack);
  if (results.reading === undefined || readingOf(results.reading, running) === 'literal') return {};
  return { spec: withValue(spec, ['Labels', READING_LABEL], 'compose') };
};

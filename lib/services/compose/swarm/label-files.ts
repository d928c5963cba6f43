import { labelsIn } from '../labels.ts';
import { createSizeCounter, measureTree } from '../limits.ts';
import { readReferencedText } from '../local-files.ts';
import type { ComposeProblem } from '../problems.ts';
import type { Translation } from '../translation.ts';
import {
  fieldsTree,
  mapServices,
  oneOrMany,
  servicesOfTree,
  type Tree,
  textOf,
  textTree,
  withFields,
} from '../values/tree.ts';
import { DotEnvError, parseDotEnv } from '../variables/dotenv.ts';

/** Adds the labels of `label_file` to each service. The service's own `labels` override them. */
export const labelFiles: Translation<ReadonlyMap<string, string | undefined>> = {
  async gather(tree, files) {
    const texts = new Map<string, string | undefined>();
    for (const [service, { fields }] of servicesOfTree(tree)) {
      for (const entry of oneOrMany(fields.get('label_file'))) {
        const name = textOf(entry) ?? '';
        texts.set(name, await readReferencedText(files, name, entry.place, ['services', service, 'label_file']));
      }
    }
    return texts;
  },
  translate(original, _, texts) {
    const problems: ComposeProblem[] = [];
    const countSize = createSizeCounter('makes the services too large with its label_file');
    const parseLabelFile = (entry: Tree): readonly (readonly [string, Tree])[] => {
      const file = textOf(entry) ?? '';
      try {
        const { variables } = parseDotEnv(texts.get(file) ?? '', {});
        const labels = Object.entries(variables).map(
          ([name, value = '']) => [name, textTree(value, entry.place)] as const,
        );
        countSize(measureTree(fieldsTree(labels, entry.place)), entry.place, []);
        return labels;
      } catch (error) {
        if (!(error instanceof DotEnvError)) throw error;
        problems.push(error.problemIn(file));
        return [];
      }
    };
    const tree = mapServices(original, (service) => {
      const named = service.fields.get('label_file');
      if (named === undefined) return service;
      const labels = [...oneOrMany(named).flatMap(parseLabelFile), ...labelsIn(service.fields.get('labels'))];
      return withFields(service, { label_file: undefined, labels: fieldsTree(labels, named.place) });
    });
    return { tree, problems };
  },
};

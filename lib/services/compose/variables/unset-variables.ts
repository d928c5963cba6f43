import type { Translation } from '../translation.ts';
import { fieldAt, findUnsetVariables, mapTexts, servicesOfTree } from '../values/tree.ts';
import { listServiceVariableUses } from './service-uses.ts';

/**
 * Records which services use each variable, and warns about variables without a value, which become empty texts as in
 * Compose.
 */
export const unsetVariables: Translation = {
  translate(tree, { variables }) {
    const results = { uses: servicesOfTree(tree).flatMap(([name]) => listServiceVariableUses(name, tree, variables)) };
    const places = new Map<string, string>();
    mapTexts(tree, (value, [section, service = '', field]) => {
      const isPulled = field === 'build' && fieldAt(tree, 'services', service, 'image') !== undefined;
      if (isPulled || (section === 'services' && String(field).startsWith('x-'))) return value;
      for (const unset of findUnsetVariables(value)) {
        if (!places.has(unset)) places.set(unset, `${value.place.file}:${value.place.line}`);
      }
      return value;
    });
    const [first] = places;
    if (first === undefined) return { results };
    const [name, place] = first;
    const what =
      places.size === 1
        ? `${place}: ${name} has no value, so it is an empty text`
        : `${[...places.keys()].join(', ')} have no value, so they are empty texts`;
    return {
      warnings: [`${what}. Set a value in .env, or write \${${name}:-} if you mean that`],
      results,
    };
  },
};

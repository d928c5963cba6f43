import type { Translation } from './translation.ts';
import { fieldAt, itemsOf, servicesOfTree, type Tree, textOf } from './values/tree.ts';

/** Remembers what `pull_policy` and `expose` say about a release, because Docker never gets those fields. */
export const releaseHints: Translation = {
  translate(tree) {
    const selectNames = (counts: (service: Tree) => boolean) =>
      new Set([...servicesOfTree(tree)].flatMap(([name, service]) => (counts(service) ? name : [])));
    const selectByPolicy = (policies: RegExp) =>
      selectNames((service) => policies.test(textOf(fieldAt(service, 'pull_policy')) ?? ''));
    const pulledIfMissing = selectByPolicy(/^(missing|if_not_present)$/);
    const alwaysPulled = selectByPolicy(/^(always|daily|weekly|every_.+)$/);
    const withPorts = selectNames((service) =>
      ['expose', 'ports'].some((field) => itemsOf(fieldAt(service, field)).length > 0),
    );
    return { results: { pulledIfMissing, alwaysPulled, withPorts } };
  },
};

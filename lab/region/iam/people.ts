import { type QueryInput, type QueryOperation, required } from '../protocol/query-service.ts';
import { conflict, type Directory, exists, missing, type Person } from './directory.ts';
import { policyOperations, TITLES } from './roles.ts';

/** The operations on users or groups. They have policies, but no keys and no members. */
export function peopleOperations(directory: Directory, kind: 'user' | 'group'): Record<string, QueryOperation> {
  const { people } = directory;
  const title = TITLES[kind];
  const named = (input: QueryInput): Person => {
    const name = required(input, `${title}Name`);
    const found = people.get(`${kind}/${name}`);
    if (found === undefined) throw missing(kind, name);
    return found;
  };
  return {
    [`Create${title}`](input: QueryInput) {
      const name = required(input, `${title}Name`);
      if (people.has(`${kind}/${name}`)) throw exists(title, name);
      people.set(`${kind}/${name}`, { name, policies: new Map(), attached: new Set() });
      return { [title]: { [`${title}Name`]: name } };
    },
    [`Delete${title}`](input: QueryInput) {
      const { name, policies, attached } = named(input);
      if (policies.size + attached.size > 0) throw conflict('Cannot delete entity, must detach all policies first.');
      people.delete(`${kind}/${name}`);
      return {};
    },
    ...policyOperations(directory, kind, named),
  };
}

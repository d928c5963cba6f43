import * as z from 'zod';
import { suggest } from '../../../base/text/suggest.ts';
import { loadSpecAndRecords } from '../../../operate/situation.ts';
import { buildTemplateMetadata } from '../../../spec/flavors/metadata.ts';
import { mergeFlavorParameters } from '../../../spec/flavors/render-flavors.ts';
import { declaredGroup, declaredLogicalIds } from '../../../spec/groups/groups.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import { EXIT } from '../../exit-codes.ts';
import { print } from '../../terminal/output.ts';
import { readSpecFile } from '../change/read-spec-file.ts';

const OPTIONS = z.object({ file: z.string().optional(), on: z.string().optional() });

export const metadata: CommandDefinition = {
  detail: ['It works like a file system: it lists a level, or prints a value.'],
  operands: [{ syntax: '[path]', what: 'e.g. groups.web.members, or group/members/0/address' }],
  options: [
    { flags: '--on <name>', what: 'for a machine of this group, or at this address [the first group]' },
    { flags: '-f, --file <path>', what: 'a spec file [the deployed spec]' },
  ],
  examples: [
    { line: 'cluster metadata', what: 'list what there is' },
    { line: 'cluster metadata group.members --on zookeeper', what: 'list the members of a group' },
    { line: 'cluster metadata self.number --on 10.42.1.10', what: 'print a value for one machine' },
  ],
  async run(context, args) {
    const { file, on } = parseOptions(args, OPTIONS);
    const spec = file === undefined ? await readDeployedSpec() : await readSpecFile(context, file);
    const path = (args.operands[0] ?? '').split(/[./]/).filter((part) => part !== '');
    const value = lookUp(buildTree(spec, on), path);
    print(context, { data: value, lines: () => formatTreeLevel(value) });
    return EXIT.done;

    async function readDeployedSpec(): Promise<ClusterSpec> {
      const { operator } = await context.connect();
      return (await loadSpecAndRecords(operator)).committed.spec;
    }
  },
};

/**
 * Builds the tree of values that the templates in a machine's configuration can refer to, such as `group.members`.
 * @param on the name of a group of machines, or a machine's IP address. The default is the first group
 */
function buildTree(spec: ClusterSpec, on = Object.keys(spec.groups)[0] ?? ''): object {
  const logicalIds = declaredLogicalIds(spec);
  const machine = logicalIds.find(({ logicalId, group }) => on === logicalId || on === group);
  const name = machine?.group ?? on;
  const group = declaredGroup(spec, name);
  if (group === undefined) {
    const known = [...Object.keys(spec.groups), ...logicalIds.map(({ logicalId }) => logicalId)];
    throw new CliError(EXIT.usage, `--on is ${on}`, `Use one of: ${known.join(', ')}.`);
  }
  return buildTemplateMetadata(spec, name, { logicalId: machine?.logicalId, parameters: mergeFlavorParameters(group) });
}

function lookUp(tree: unknown, path: readonly string[]): unknown {
  let value = tree;
  for (const [index, name] of path.entries()) {
    const names = typeof value === 'object' && value !== null ? Object.keys(value) : [];
    if (!names.includes(name)) {
      const suggestion = suggest(name, names);
      const remedy =
        suggestion === undefined
          ? `Use one of: ${names.join(', ') || 'nothing; it is a value'}.`
          : `Did you mean ${suggestion}?`;
      throw new CliError(EXIT.usage, `${path.slice(0, index + 1).join('.')} does not exist`, remedy);
    }
    value = (value as Record<string, unknown>)[name];
  }
  return value;
}

/**
 * Formats one level of the metadata tree like a directory listing: `name/` for a branch, and `name value` for a leaf.
 */
function formatTreeLevel(value: unknown): readonly string[] {
  if (typeof value !== 'object' || value === null) return [formatValue(value)];
  return Object.entries(value).map(([name, inner]) =>
    typeof inner === 'object' && inner !== null ? `${name}/` : `${name}  ${formatValue(inner)}`,
  );
}

function formatValue(value: unknown): string {
  return String(value).startsWith('@{everswarm ') ? '(known on the machine)' : String(value);
}

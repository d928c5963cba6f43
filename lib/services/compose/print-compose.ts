import { Document, Pair, Scalar, YAMLMap, YAMLSeq } from 'yaml';
import { isValue, needsQuotes } from './values/scalars.ts';
import { isNothing, type Tree, type TreeFields, type TreeText } from './values/tree.ts';

/**
 * Writes a Compose file. Each `$` is doubled, because whoever reads the file replaces variables. The result has no
 * aliases, and all scalars that aren't numbers, true or false are marked as text.
 */
export function printCompose(tree: TreeFields): string {
  const document = new Document(toYamlNode(tree), { schema: 'failsafe' });
  return document.toString({ lineWidth: 0 });
}

function toYamlNode(tree: Tree): YAMLMap | YAMLSeq | Scalar {
  if (tree.kind === 'text') return toYamlScalar(tree);
  if (tree.kind === 'list') {
    const list = new YAMLSeq();
    list.items = tree.items.map(toYamlNode);
    return list;
  }
  const mapping = new YAMLMap();
  mapping.items = [...tree.fields].map(([name, value]) => new Pair(textScalar(name), toYamlNode(value)));
  return mapping;
}

function toYamlScalar(tree: TreeText): Scalar {
  if (!tree.plain || !isValue(tree.text)) return textScalar(tree.text.replaceAll('$', '$$$$'));
  const scalar = new Scalar(isNothing(tree) ? 'null' : tree.text);
  scalar.type = Scalar.PLAIN;
  return scalar;
}

function textScalar(text: string): Scalar {
  const scalar = new Scalar(text);
  if (needsQuotes(text)) scalar.type = Scalar.QUOTE_DOUBLE;
  return scalar;
}

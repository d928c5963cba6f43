import { labelsIn } from '../labels.ts';
import type { ProxyFiles } from '../results.ts';
import { fieldAt, type Tree, textOf } from '../values/tree.ts';

/**
 * Puts a service's variables into its templates, as the image of nginx does when it starts. An empty variable stays in
 * the text, because the old server may have a value for it.
 * Source: github.com/nginxinc/docker-nginx, entrypoint/20-envsubst-on-templates.sh
 */
export function fillNginxTemplates(files: ProxyFiles, service: Tree): ProxyFiles {
  if (!files.hasNginxTemplates) return files;
  const variables = labelsIn(fieldAt(service, 'environment'));
  const fill = (text: string): string =>
    text.replace(/\$\{\w+\}|\$\w+/g, (reference) => textOf(variables.get(reference.replace(/\W/g, ''))) || reference);
  const texts = new Map([...files.texts].map(([path, text]) => [path, fill(text)]));
  const missingTlsFiles = (files.missingTlsFiles ?? []).map((file) => ({ ...file, path: fill(file.path) }));
  return { ...files, texts, missingTlsFiles };
}

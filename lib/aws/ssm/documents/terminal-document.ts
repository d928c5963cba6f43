import { renderTemplate } from '../../../base/templates.ts';
import { MACHINE_PATHS } from '../../boot/machine-paths.ts';
import { type ClusterDocument, namedByContent } from './documents.ts';

const rendered = new Map<string, ClusterDocument>();

/**
 * The document for Session Manager that connects an operator with a container (schema 1.0).
 * Source: https://docs.aws.amazon.com/systems-manager/latest/userguide/session-manager-schema.html
 */
export function terminalDocument(cluster: string): ClusterDocument {
  const known = rendered.get(cluster);
  if (known !== undefined) return known;
  const commands = renderTemplate('documents/terminal.sh.hbs', { cluster, paths: MACHINE_PATHS }).trimEnd();
  const content = JSON.stringify({
    schemaVersion: '1.0',
    description: `everswarm ${cluster}: connects an operator with a container`,
    sessionType: 'InteractiveCommands',
    parameters: {},
    // Turn off the key, the bucket and the log group, because no source says whether a document inherits them from the
    // account's preferences. The machines may use none of them, and the agent would end the session.
    inputs: {
      kmsKeyId: '',
      s3BucketName: '',
      cloudWatchLogGroupName: '',
      // The following four settings are off, and are only here because the schema of Session Manager's documents
      // requires them.
      s3EncryptionEnabled: false,
      cloudWatchEncryptionEnabled: false,
      cloudWatchStreamingEnabled: false,
      runAsEnabled: false,
    },
    properties: { linux: { commands, runAsElevated: true } },
  });
  const document = namedByContent(cluster, 'terminal', content);
  rendered.set(cluster, document);
  return document;
}

import { renderTemplate } from '../../../base/templates.ts';
import { MACHINE_PATHS } from '../../boot/machine-paths.ts';
import { type ClusterDocument, namedByContent } from './documents.ts';

const documentsByCluster = new Map<string, ClusterDocument>();

/**
 * The document for Session Manager that connects an operator with a container (schema 1.0).
 * Source: https://docs.aws.amazon.com/systems-manager/latest/userguide/session-manager-schema.html
 */
export function terminalDocument(cluster: string): ClusterDocument {
  const cachedDocument = documentsByCluster.get(cluster);
  if (cachedDocument !== undefined) return cachedDocument;
  const commands = renderTemplate('documents/terminal.sh.hbs', { cluster, paths: MACHINE_PATHS }).trimEnd();
  const content = JSON.stringify({
    schemaVersion: '1.0',
    description: `everswarm ${cluster}: connects an operator with a container`,
    sessionType: 'InteractiveCommands',
    parameters: {},
    // Explicitly turn off the session's KMS encryption and its logging to S3 and CloudWatch, because AWS doesn't say
    // whether a document inherits those settings from the account's Session Manager preferences. The machines have no
    // permission for such a key, bucket or log group, so the SSM agent would end the session.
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
  documentsByCluster.set(cluster, document);
  return document;
}

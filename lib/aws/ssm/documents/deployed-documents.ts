import { paginateListDocuments, type SSMClient } from '@aws-sdk/client-ssm';

/** The names of the account's own documents in this Region. @throws AWS's errors */
export async function listDeployedDocuments(ssm: SSMClient): Promise<ReadonlySet<string>> {
  const names = new Set<string>();
  const Filters = [{ Key: 'Owner', Values: ['Self'] }];
  for await (const { DocumentIdentifiers = [] } of paginateListDocuments({ client: ssm }, { Filters })) {
    for (const { Name } of DocumentIdentifiers) if (Name !== undefined) names.add(Name);
  }
  return names;
}

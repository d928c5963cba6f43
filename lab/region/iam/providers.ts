import { members, type QueryOperation, required } from '../protocol/query-service.ts';
import { exists, missing } from './directory.ts';

export function providerArn(account: string, url: string): string {
  return `arn:aws:iam::${account}:oidc-provider/${url.replace('https://', '')}`;
}

/** Identity providers. An account has one for each URL. Source: IAM API Reference, `CreateOpenIDConnectProvider`. */
export function providerOperations(account: string): Record<string, QueryOperation> {
  const audiences = new Map<string, readonly string[]>();
  return {
    CreateOpenIDConnectProvider(input) {
      const arn = providerArn(account, required(input, 'Url'));
      if (audiences.has(arn)) throw exists('Provider', arn);
      audiences.set(arn, members(input, 'ClientIDList'));
      return { OpenIDConnectProviderArn: arn };
    },
    GetOpenIDConnectProvider(input) {
      const arn = required(input, 'OpenIDConnectProviderArn');
      const ClientIDList = audiences.get(arn);
      if (ClientIDList === undefined) throw missing('provider', arn);
      return { ClientIDList };
    },
  };
}

import { createIamClient, handleGitHubRequest } from '../../lib/infra/custom-resources/github/handle-github.ts';
import { customResourceHandler } from '../custom-resource.ts';

/** The custom resource that lets GitHub's workflows sign in to the account. */
export const handler = customResourceHandler('github', (request) =>
  handleGitHubRequest({ ...request, iam: createIamClient() }),
);

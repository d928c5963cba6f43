import type { ResultCheck } from './planned-state.ts';

/**
 * Refuses a deployment if COMPOSE_PROJECT_NAME and the Compose file give the stack different names, until the command
 * names the stack. Compose would use the variable, but Everswarm uses the file, so settings that are meant for staging
 * could be deployed to production.
 */
export const checkStackName: ResultCheck = ({ stack, results: { rivalStackName: rival }, changes }) => {
  if (rival === undefined || changes.length === 0) return [];
  const found = `would change the stack ${stack}, as the file says, but COMPOSE_PROJECT_NAME calls this project ${rival}`;
  const remedy = `a command that names the stack: \`everswarm deploy ${rival}\`, or \`everswarm deploy ${stack}\``;
  return [{ kind: 'mistakeInFiles', problem: { path: [], found, remedy } }];
};

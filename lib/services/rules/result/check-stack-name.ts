import type { ResultCheck } from './planned-state.ts';

/**
 * Refuses a deployment if COMPOSE_PROJECT_NAME and the Compose file give the stack different names, until the command
 * names the stack. Compose would use the variable, but Everswarm uses the file, so settings that are meant for staging
 * could be deployed to production.
 */
export const checkStackName: ResultCheck = ({ stack, results: { rivalStackName: rival }, changes, intent }) => {
  // The check applies only to a plan that changes something. So it is skipped before the images are built, when it is
  // still unknown whether a service with a built image changes.
  if (rival === undefined || changes.length === 0 || intent.isBeforeBuild) return {};
  const found = `would change the stack ${stack}, as the file says, but COMPOSE_PROJECT_NAME calls this project ${rival}`;
  const remedy = `a command that names the stack: \`everswarm deploy ${rival}\`, or \`everswarm deploy ${stack}\``;
  return { problems: [{ path: [], found, remedy }] };
};

import type { ResultCheck } from './planned-state.ts';

/**
 * Compose follows COMPOSE_PROJECT_NAME, while Everswarm follows the name in the file. If the two differ, the variables of
 * staging could reach production, so the person must say which stack they mean.
 */
export const checkStackName: ResultCheck = ({ stack, results: { rivalStackName: rival }, changes, intent }) => {
  // The check applies only to a plan that changes something. So it is skipped before the images are built, when it is
  // still unknown whether a service with a built image changes.
  if (rival === undefined || changes.length === 0 || intent.isBeforeBuild) return {};
  const found = `would change the stack ${stack}, as the file says, but COMPOSE_PROJECT_NAME calls this project ${rival}`;
  const remedy = `a command that names the stack: \`everswarm deploy ${rival}\`, or \`everswarm deploy ${stack}\``;
  return { problems: [{ path: [], found, remedy }] };
};

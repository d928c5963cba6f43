import * as z from 'zod';
import { parsed, SessionEndedError } from './session-end.ts';

const REQUEST = z.object({
  RequestedClientActions: z.array(z.object({ ActionType: z.string() })).default([]),
});

const STATUS = { success: 1, unsupported: 3 } as const;

/**
 * Answers the questions with which some agents begin a session. Accepts every type of session, but no encryption with a
 * key of the account, because operators would need a right to use it. Everything is encrypted anyway.
 * An agent asks for it only if the document that AWS gives it names a key, and ours says that there is none.
 * Source: `agent/session/datachannel` of https://github.com/aws/amazon-ssm-agent
 * @returns `refusal` if the agent will end the session
 */
export function answerHandshake(payload: Buffer, clientVersion: string) {
  const { data } = REQUEST.safeParse(parsed(payload));
  const actions = (data?.RequestedClientActions ?? []).map(({ ActionType }) => {
    const isKnown = ActionType === 'SessionType';
    const error = isKnown ? '' : `Everswarm doesn't support ${ActionType}`;
    return {
      ActionType,
      ActionStatus: isKnown ? STATUS.success : STATUS.unsupported,
      ActionResult: null,
      Error: error,
    };
  });
  const errors = actions.map(({ Error: error }) => error).filter((error) => error !== '');
  const refused = actions.find(({ Error: error }) => error !== '');
  return {
    answer: { ClientVersion: clientVersion, ProcessedClientActions: actions, Errors: errors },
    refusal:
      refused &&
      new SessionEndedError(`this account's sessions need ${refused.ActionType}, which Everswarm doesn't support`),
  };
}

import type { DocumentFacts } from './document-facts.ts';
import { SEALED } from './document-parameters.ts';

/** Matches only public keys of the curve P-256, uncompressed: SubjectPublicKeyInfo (RFC 5480) in base64. */
export const CURVE_KEY = 'MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE[A-Za-z0-9+/]{86}==';

export const SESSION_FACTS: DocumentFacts = {
  description: 'Runs Docker commands for an operator. Requests and answers are encrypted',
  parameters: {
    session: { description: 'The id of the session', allowedPattern: '^[0-9a-f]{32}$' },
    step: { description: 'What to do with the session', allowedPattern: '^(open|open-any|send|run|read|close)$' },
    number: { description: 'The number of the request', allowedPattern: '^[0-9]{1,9}$', default: '0' },
    part: {
      description: 'The part of the request, or the page of its answer',
      allowedPattern: '^[0-9]{1,5}$',
      default: '0',
    },
    data: { description: 'The encrypted part of the request', allowedPattern: '^[A-Za-z0-9+/=]*$', default: '' },
    secret: {
      description: 'The public keys from which both sides derive the secret: <machine>:<command line>',
      allowedPattern: `^(${CURVE_KEY}:${CURVE_KEY})?$`,
      default: '',
    },
  },
  executionSeconds: 150,
  deliverySeconds: 10,
  waitSeconds: 150,
};

/** What the Python of the session has now, and had in the version before. */
const CHANGES: readonly (readonly [now: string | RegExp, then: string])[] = [
  ['serve_forever, args=[0.01],', 'serve_forever,'],
  ['ask_once(SESSION, ask_engine, ', 'ask_engine('],
  [/ *"use": network_use.*\n.*"subnetMask".*\n/, ''],
  [/ *"entrypoint": .*\n/, ''],
  [/def look_closely.*?(?=ACTIONS = )/s, ''],
  [/look_closely,\n.*note_owners/, 'lambda request: look(request, inspector(ask_engine), [DOCKER, *configuration()])'],
  [/def memory_reader.*?(?=def read_into_tar)/s, ''],
  [/.*"tmpfs".*\n.*memory_reader.*\n/, ''],
];

/**
 * The session of the version before, whose machines make RSA keys. The command line needs its exact text for the hash.
 * @param script rendered for that version. Its Python is no template, so this undoes the changes to it.
 */
export function formerSession(script: string): { readonly script: string; readonly facts: DocumentFacts } {
  const description = "The session's secret, encrypted with its public key";
  const secret = { description, allowedPattern: `^(${SEALED})?$`, default: '' };
  return {
    script: CHANGES.reduce((text, [now, then]) => text.replace(now, then), script),
    facts: { ...SESSION_FACTS, parameters: { ...SESSION_FACTS.parameters, secret } },
  };
}

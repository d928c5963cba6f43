import { PARAMETER_PATH, SECRET_NAME } from '../settings/registries.ts';

/**
 * The names or ARNs of secrets that a machine's files need. The machine itself reads the values when it boots, so they
 * appear in no CloudFormation template, in no user data and not in the DynamoDB table.
 */
export interface SecretReferences {
  /** The names or ARNs of secrets in Secrets Manager. */
  readonly secrets: readonly string[];
  /** The names or ARNs of parameters in Parameter Store. */
  readonly parameters: readonly string[];
}

/**
 * The Handlebars helpers with which a template refers to a secret. They return placeholders, which
 * `templates/programs/software.py` replaces with the values on the machine.
 */
export const SECRET_HELPERS = {
  /** Refers to a secret: `{{secret "database" "password"}}`. Without a JSON field, it stands for the whole secret. */
  secret(...[name, field]: unknown[]): string {
    const part = typeof field === 'string' ? ` ${field}` : '';
    if (typeof name === 'string' && SECRET_NAME.test(name) && /^( [\w.-]{1,100})?$/.test(part))
      return `@{everswarm secret ${name}${part}}`;
    throw new Error('`secret` needs the name or ARN of a secret in Secrets Manager, and perhaps a field of its JSON');
  },
  /** Refers to a parameter in Parameter Store: `{{ssmParameter "/database/password"}}`. */
  ssmParameter(...[name]: unknown[]): string {
    if (typeof name === 'string' && PARAMETER_PATH.test(name)) return `@{everswarm parameter ${name}}`;
    throw new Error('`ssmParameter` needs the full name or ARN of a parameter in Parameter Store, e.g. "/database"');
  },
};

/**
 * Matches the placeholder of a secret, which a template may also contain without using the helpers. A name with `*`
 * doesn't match, because IAM would then allow the machines to read every secret.
 */
const REFERENCE = /@\{everswarm (secret|parameter) ([\w/+=.@:-]+)[ }]/g;

/** Finds the secrets to which filled-in templates refer. */
export function findSecretReferences(texts: readonly string[]): SecretReferences {
  const matches = texts.flatMap((text) => [...text.matchAll(REFERENCE)]);
  const listNames = (wanted: string) =>
    [...new Set(matches.flatMap(([, kind, name = '']) => (kind === wanted ? [name] : [])))].sort();
  return { secrets: listNames('secret'), parameters: listNames('parameter') };
}

export function hasSecret(text: string): boolean {
  const { secrets, parameters } = findSecretReferences([text]);
  return secrets.length + parameters.length > 0;
}

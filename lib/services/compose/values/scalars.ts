/** What YAML reads as true or false in every version. */
const BOOLEAN = /^(true|True|TRUE|false|False|FALSE)$/;
const NOTHING = /^(~|null|Null|NULL|)$/;
const NUMBER = /^[-+]?(0b[01_]+|0o?[0-7_]+|0x[\da-f_]+|(\d[\d_]*\.?[\d_]*|\.\d[\d_]*)(e[-+]?\d+)?)$/i;
const DATE = /^\d{4}-\d{1,2}-\d{1,2}([Tt ].*)?$/;
/** Matches the texts that need quotes, because without them some version of YAML reads a number, a boolean or null. */
const AMBIGUOUS = /^([-+.\d].*|~|null|true|false|yes|no|on|off|y|n|=|<<|)$/i;

export function isBoolean(text: string): boolean {
  return BOOLEAN.test(text);
}

/** Whether Docker's parser reads a text without quotes as a value that isn't text. */
export function isValue(text: string): boolean {
  return isBoolean(text) || NOTHING.test(text) || NUMBER.test(text) || DATE.test(text);
}

export function needsQuotes(text: string): boolean {
  return AMBIGUOUS.test(text);
}

/**
 * What Docker makes of a number or date where it needs text: `1.10` becomes `1.1`.
 * @returns `undefined` if the text stays as it was typed
 */
export function readAsNumber(text: string): string | undefined {
  if (DATE.test(text)) return 'a date with a time';
  if (!NUMBER.test(text) || /^(0|[1-9]\d*)$/.test(text)) return undefined;
  const digits = text.replaceAll('_', '');
  const sign = digits.startsWith('-') ? -1 : 1;
  const unsigned = digits.replace(/^[-+]/, '').replace(/^0(?=[0-7]+$)/, '0o');
  const read = `${sign * Number(unsigned)}`;
  return read === text ? undefined : read;
}

import { isDeepStrictEqual } from 'node:util';
import type { TableItem } from '../../../lib/aws/store/items.ts';
import { attributeOf, invalid, stored } from './values.ts';

/** The parts of a request that hold expressions. */
export interface Expressions {
  readonly ConditionExpression?: string;
  readonly KeyConditionExpression?: string;
  readonly UpdateExpression?: string;
  readonly ExpressionAttributeNames?: Readonly<Record<string, string>>;
  readonly ExpressionAttributeValues?: TableItem;
}

/** @param given what each `#name` and `:value` stands for */
type Term<T = unknown> = (item: TableItem, given: TableItem) => T;

/** Returns what each `#name` and `:value` stands for. @throws if one is missing or unused */
export function placeholdersOf(request: Expressions): TableItem {
  const given = { ...request.ExpressionAttributeNames, ...stored(request.ExpressionAttributeValues ?? {}) };
  const used = usedIn(`${request.ConditionExpression} ${request.KeyConditionExpression} ${request.UpdateExpression}`);
  const wrong = used.find((one) => !(one in given)) ?? Object.keys(given).find((one) => !used.includes(one));
  if (wrong !== undefined) throw invalid(`${wrong} must be both defined and used in an expression`);
  return given;
}

const usedIn = remembered((text): readonly string[] => text.match(/[#:]\w+/g) ?? []);
export const conditionOf = remembered((text) => new Parser(text).condition());
/** The result returns the changed item. */
export const updateOf = remembered((text) => new Parser(text).update());

function remembered<T>(parse: (text: string) => T): (text: string) => T {
  const known = new Map<string, T>();
  return (text) => {
    const parsed = known.get(text) ?? parse(text);
    known.set(text, parsed);
    return parsed;
  };
}

/** NaN if the values have no order, so that every comparison fails. */
function order(one: unknown, other: unknown): number {
  if (typeof one === 'number' && typeof other === 'number') return one - other;
  if (typeof one === 'string' && typeof other === 'string') return one < other ? -1 : Number(one > other);
  return Number.NaN;
}

const isEqual = (one: unknown, other: unknown) => one !== undefined && (one === other || isDeepStrictEqual(one, other));

const TESTS: Readonly<Record<string, (one: unknown, other: unknown) => boolean>> = {
  '=': isEqual,
  '<>': (one, other) => !isEqual(one, other),
  '<': (one, other) => order(one, other) < 0,
  '<=': (one, other) => order(one, other) <= 0,
  '>': (one, other) => order(one, other) > 0,
  '>=': (one, other) => order(one, other) >= 0,
  attribute_exists: (one) => one !== undefined,
  attribute_not_exists: (one) => one === undefined,
  attribute_type: (one, type) => one !== undefined && String(type) in attributeOf(one),
  begins_with: (one, start) => typeof one === 'string' && one.startsWith(String(start)),
};

const nameOf = (word: string, given: TableItem) => (word.startsWith('#') ? String(given[word]) : word);

/** Reads conditions, and updates of attributes at the top of an item. It refuses the rest of DynamoDB's grammar. */
class Parser {
  readonly #text: string;
  readonly #words: string[];

  constructor(text: string) {
    this.#text = text;
    this.#words = text.match(/[#:]?\w+|<[>=]|>=|\S/g) ?? [];
  }

  condition(): Term<boolean> {
    const condition = this.#any();
    return this.#words.length === 0 ? condition : this.#refuse();
  }

  update(): Term<TableItem> {
    const changes: (readonly [string, Term])[] = [];
    while (this.#words.length > 0) {
      const verb = this.#next();
      do {
        const name = this.#next();
        changes.push([name, this.#newValue(verb, name)]);
      } while (this.#takes(','));
    }
    return (item, given) => {
      const changed = { ...item };
      for (const [name, value] of changes) changed[nameOf(name, given)] = value(item, given);
      return changed;
    };
  }

  #newValue(verb: string, name: string): Term {
    if (verb === 'REMOVE') return () => undefined;
    if (verb === 'SET' && this.#takes('=')) return this.#operand();
    if (verb !== 'ADD') return this.#refuse();
    const operand = this.#operand();
    return (item, given) => {
      const [before = 0, more] = [item[nameOf(name, given)], operand(item, given)];
      if (typeof before === 'number' && typeof more === 'number') return before + more;
      throw invalid('An operand in the update expression has an incorrect data type');
    };
  }

  #any(): Term<boolean> {
    const first = this.#all();
    if (!this.#takes('OR')) return first;
    const rest = this.#any();
    return (item, given) => first(item, given) || rest(item, given);
  }

  #all(): Term<boolean> {
    const first = this.#test();
    if (!this.#takes('AND')) return first;
    const rest = this.#all();
    return (item, given) => first(item, given) && rest(item, given);
  }

  #test(): Term<boolean> {
    if (this.#takes('NOT')) {
      const test = this.#test();
      return (item, given) => !test(item, given);
    }
    if (this.#takes('(')) return this.#before(')', this.#any());
    if (this.#words[1] === '(') {
      const test = TESTS[this.#next()] ?? this.#refuse();
      const [one, other] = this.#arguments();
      return (item, given) => test(one(item, given), other?.(item, given));
    }
    const one = this.#operand();
    if (this.#takes('BETWEEN')) {
      const [low, high] = [this.#before('AND', this.#operand()), this.#operand()];
      return (...on) => order(low(...on), one(...on)) <= 0 && order(one(...on), high(...on)) <= 0;
    }
    const test = TESTS[this.#next()] ?? this.#refuse();
    const other = this.#operand();
    return (item, given) => test(one(item, given), other(item, given));
  }

  #operand(): Term {
    const word = this.#next();
    if (word.startsWith(':')) return (_item, given) => given[word];
    if (word === 'if_not_exists') {
      const [one, other] = this.#arguments();
      return (item, given) => (one(item, given) === undefined ? other : one)?.(item, given);
    }
    const path = [word];
    while (this.#takes('.')) path.push(this.#next());
    return (item, given) => path.reduce<unknown>((found, name) => Object(found)[nameOf(name, given)], item);
  }

  #arguments(): readonly [Term, Term | undefined] {
    if (!this.#takes('(')) return this.#refuse();
    return this.#before(')', [this.#operand(), this.#takes(',') ? this.#operand() : undefined]);
  }

  #before<T>(word: string, parsed: T): T {
    return this.#takes(word) ? parsed : this.#refuse();
  }

  #takes(word: string): boolean {
    return this.#words[0] === word && this.#next() === word;
  }

  #next(): string {
    return this.#words.shift() ?? this.#refuse();
  }

  #refuse(): never {
    throw invalid(`The table in memory can't read "${this.#text}" before "${this.#words.join(' ')}"`);
  }
}

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { splitCommandWords } from '../../../../../lib/services/compose/values/command-words.ts';

describe('a command line', () => {
  for (const [line, words] of [
    ['./migrate', ['./migrate']],
    ['  rake  db:migrate\tA=1\n', ['rake', 'db:migrate', 'A=1']],
    [`sh -c 'a && b; c > "d"'`, ['sh', '-c', 'a && b; c > "d"']],
    [`sh -c "echo $A \\"b\\" \\n"`, ['sh', '-c', 'echo $A "b" \\n']],
    [`--name="a b"'c d'\\ e ''`, ['--name=a bc d e', '']],
    [`find -exec rm {} \\; ';' a\\&\\&b`, ['find', '-exec', 'rm', '{}', ';', ';', 'a&&b']],
    ['curl http://a/?b=1&c=2', ['curl', 'http://a/?b=1&c=2']],
  ] as const) {
    it(`has the words of ${JSON.stringify(line)}`, () => assert.deepEqual(splitCommandWords(line), { words }));
  }

  for (const [line, found] of [
    ['', /no command/],
    [' \n', /no command/],
    [`''`, /no command/],
    [`sh -c 'a`, /quote .* without its end/],
    ['a "b', /quote .* without its end/],
    ['a \\', /backslash without its end/],
    ['a && b', /contains &&,/],
    ['a | b', /contains \|,/],
    ['a 2>&1', /contains 2>&1,/],
    ['a; b', /contains ;,/],
    ['a $B', /contains \$B,/],
  ] as const) {
    it(`is refused if it is ${JSON.stringify(line)}`, () => {
      const split = splitCommandWords(line);
      assert.match('found' in split ? split.found : `words: ${split.words}`, found);
    });
  }
});

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { findTopic } from '../../../../lib/cli/manual/find-topic.ts';
import { searchManual } from '../../../../lib/cli/manual/search.ts';

const placesOf = (...words: readonly string[]) => searchManual(words).map(({ page, section }) => `${page}#${section}`);

describe('the search in the manual', () => {
  it('lists a heading with the word first, and not the page around it', () => {
    const places = placesOf('cloudflare');
    assert.equal(places[0], 'one-machine#cloudflare-tunnel');
    assert.ok(places.includes('addresses#your-domain') && !places.includes('addresses#domains-and-https'));
  });

  it('needs each word, at the beginning of a word', () => {
    assert.deepEqual(placesOf('cloudflare tunnel_tok'), ['one-machine#cloudflare-tunnel']);
    assert.deepEqual(placesOf('loudflare'), []);
  });

  it('takes signs literally, and reads no target of a link', () => {
    assert.ok(placesOf('(strict)').includes('addresses#your-domain'));
    for (const word of ['.*.*', '([', '\\', 'caddyserver']) assert.deepEqual(placesOf('caddy', word), [], word);
    assert.deepEqual(placesOf(''), []);
  });

  it('names for each section a command that prints it', () => {
    const matches = searchManual(['the']).filter(({ page }) => ['runbook', 'volumes', 'data-rules'].includes(page));
    assert.ok(matches.length > 100);
    for (const { command, page, section } of matches) {
      const [first = '', second] = command.split(' ').slice(2);
      const topic = findTopic(first, second);
      assert.deepEqual([topic.page.name, topic.section.anchor], [page, section], command);
    }
  });
});

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { problemsOf } from '../reading.ts';

const labelled = (labels: string) => `services:\n  web:\n    image: a\n    ${labels}\n`;

describe('the label everswarm.release', () => {
  it('can be any command, also in a list', async () => {
    for (const labels of ['{ everswarm.release: ./migrate --all }', `["everswarm.release=sh -c 'a && b $$C'"]`]) {
      assert.deepEqual(await problemsOf(labelled(`deploy: { labels: ${labels} }`)), []);
    }
  });

  it('is refused among the labels of the containers, where nothing would run it', async () => {
    assert.deepEqual(await problemsOf(labelled('labels: { everswarm.release: ./migrate }')), [
      'compose.yaml:4 services.web.labels["everswarm.release"] is a label of the containers, so `deploy` would not run it',
    ]);
  });

  for (const [value, found] of [
    ['', 'has no command'],
    ['" "', 'has no command'],
    [`"sh -c 'a"`, 'has a quote or a backslash without its end'],
    ['./migrate && ./seed', 'contains &&, which only a shell understands'],
  ]) {
    it(`is refused with its place if it is ${value || 'nothing'}`, async () => {
      const problems = await problemsOf(labelled(`deploy:\n      labels:\n        everswarm.release: ${value}`));
      assert.deepEqual(problems, [`compose.yaml:6 services.web.deploy.labels["everswarm.release"] ${found}`]);
    });
  }
});

const problemsWith = (labels: string) => problemsOf(labelled(labels));

describe('the label everswarm.notify', () => {
  it('is true or false, with or without quotes', async () => {
    for (const labels of ['{ everswarm.notify: false }', '{ everswarm.notify: "true" }', '[everswarm.notify=false]']) {
      assert.deepEqual(await problemsWith(`deploy: { labels: ${labels} }`), []);
    }
  });

  it('is refused with another value', async () => {
    for (const value of ['never', '"False"', '""']) {
      const problems = await problemsWith(`deploy: { labels: { everswarm.notify: ${value} } }`);
      assert.match(problems.join(), /^compose.yaml:4 services.web.deploy.labels\S+ is neither "true" nor "false"$/);
    }
  });

  it('is refused among the labels of the containers', async () => {
    assert.match((await problemsWith('labels: { everswarm.notify: "false" }')).join(), /is a label of the containers/);
  });
});

describe('the label everswarm.keepalive', () => {
  it('is true or false, on the service or on its containers', async () => {
    for (const place of ['deploy: { labels: { everswarm.keepalive: ? } }', 'labels: { everswarm.keepalive: ? }']) {
      assert.deepEqual(await problemsWith(place.replace('?', 'false')), []);
      assert.match((await problemsWith(place.replace('?', 'off'))).join(), /is neither "true" nor "false"$/);
    }
  });
});

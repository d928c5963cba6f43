import assert from 'node:assert/strict';
import { it } from 'node:test';
import { VARIABLES_LABEL } from '../../../../../lib/base/names.ts';
import { warnOfFormerSecretValues } from '../../../../../lib/services/rules/settings/former-secrets.ts';

it("a rollback's former command may have a secret of the service, but none that only its build got", () => {
  const warningsWith = (key: string) => {
    const specWith = (command: string) => ({
      Labels: { [VARIABLES_LABEL]: JSON.stringify({ [key]: true }) },
      TaskTemplate: { ContainerSpec: { Image: 'app:1', Args: [command] } },
    });
    const specs = { former: specWith('serve'), newer: specWith('crash') };
    return warnOfFormerSecretValues('web', specs, { stack: 'shop', known: undefined });
  };
  assert.match(warningsWith('API_TOKEN').join(), /its command, which may have API_TOKEN/);
  assert.deepEqual(warningsWith('build:API_TOKEN'), []);
});

it("a rollback to the image's own command warns of no secret", () => {
  const Labels = { [VARIABLES_LABEL]: JSON.stringify({ API_TOKEN: true }) };
  const former = { Labels, TaskTemplate: { ContainerSpec: { Image: 'app:1' } } };
  const newer = { Labels, TaskTemplate: { ContainerSpec: { Image: 'app:1', Args: ['crash'] } } };
  assert.deepEqual(warnOfFormerSecretValues('web', { former, newer }, { stack: 'shop', known: undefined }), []);
});

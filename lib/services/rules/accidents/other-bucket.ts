/**
 * An IAM role of swarm.yaml passes its bucket's name in a variable, which overwrites the value from the Compose files.
 * An app that gets its first role could therefore switch to an empty bucket.
 */

import { ROLE_LABEL } from '../../../base/names.ts';
import { variableOf } from '../../docker/service-spec.ts';
import type { ResultCheck } from '../result/planned-state.ts';
import { findAskedSpec } from '../rule.ts';
import { objectToAccident } from './accident.ts';

/** Objects when a role would give a running service another bucket than the one that its Compose files still name. */
export const checkOtherBuckets: ResultCheck = (state) =>
  state.planned.flatMap((service) => {
    const { name, spec, current } = service;
    const role = spec.Labels?.[ROLE_LABEL] ?? '';
    return [...(state.roles.get(role)?.buckets ?? [])].flatMap(([variable, bucket]) => {
      const running = current && variableOf(current, variable);
      if (!running || running === bucket || running !== variableOf(findAskedSpec(service, state), variable)) return [];
      return objectToAccident('otherBucket', {
        service: name,
        path: ['deploy', 'labels', ROLE_LABEL],
        subject: `the role ${role} of ${name}`,
        found: `sets ${variable} to ${bucket}, so the app no longer sees the objects in the bucket that it has now`,
        remedy: 'the present bucket in swarm.yaml, with `existing: NAME` under `buckets`, after `npx cdk deploy`',
        setting: `the bucket of ${name}`,
        skip: `${variable}:bucket`,
        when: 'If you have copied the objects, or need none',
      });
    });
  });

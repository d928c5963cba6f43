// The CDK app of the installed package. Keep its path: it is in each `cdk.json` that `everswarm init` has written.
import './older-node.ts';
import { synthesiseProject } from '../lib/infra/constructs/spec-app.ts';

process.exitCode = await synthesiseProject(undefined, process.env['CDK_DEFAULT_REGION']);

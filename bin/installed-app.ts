// The CDK app that `npx cdk deploy` runs in a project that has installed Everswarm as a package.
// Don't move or rename this file, because each `cdk.json` that `everswarm init` has written contains its path.
import './older-node.ts';
import { synthesiseProject } from '../lib/infra/constructs/spec-app.ts';

process.exitCode = await synthesiseProject(undefined, process.env['CDK_DEFAULT_REGION']);

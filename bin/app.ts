// The CDK app of a clone. It also checks cdk-nag's AwsSolutions rules, and fails on a finding that isn't acknowledged next
// to its resource.
import { AwsSolutionsChecks } from 'cdk-nag';
import { synthesiseSpec } from '../lib/infra/constructs/spec-app.ts';

process.exitCode = await synthesiseSpec([new AwsSolutionsChecks()]);

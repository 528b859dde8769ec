/**
 * A scenario on the cluster asks the report of examples/hospitals. These checks need no cluster.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { privacyOf } from '@scs/cli/internal/genesis/build.ts';
import { GenesisConfig } from '@scs/cli/internal/genesis/config.ts';
import { maxStarterEpsilon } from '@scs/client/internal/submit/starter-epsilon.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { policyInForce, vaultLimit } from '@scs/protocol/rules';
import { aGenesis, aPolicy } from '@scs/protocol/testing/genesis.ts';
import { enact } from '@scs/protocol/testing/governance/proposals.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { studyPolicy } from '@scs/trial';

const inExamples = (file: string): string => join(import.meta.dirname, '../../examples', file);
const yamlOf = (file: string) => parse(readFileSync(inExamples(file), 'utf8'));
const privacyIn = (file: string) =>
  privacyOf(GenesisConfig.shape.policy.shape.privacy.parse(yamlOf(file).policy.privacy));

test("its proposal gives the demo's group the policy under which its trial ran", () => {
  const world = World.ready(aGenesis({ policy: { ...aPolicy(), privacy: privacyIn('demo/group.yaml') } }));
  enact(world, yamlOf('governance/study.yaml'));
  expect(policyInForce(world).privacy).toEqual(studyPolicy().privacy);
});

test('the policy for a study has 3.7 times less error, and a template takes a tenth of it', () => {
  const production = { ...aPolicy(), privacy: privacyIn('production/genesis.yaml') };
  const world = World.ready(aGenesis({ policy: production }));
  enact(world, yamlOf('governance/study.yaml'));
  const policy = policyInForce(world);
  const year = Number(vaultLimit(policy, 'analytics', 3));
  expect(Math.sqrt(year / (Number(vaultLimit(production, 'analytics', 3)) / 2))).toBeCloseTo(3.7, 1);
  const percentOf = (epsilon: number): number => Math.ceil((1e8 * epsilon ** 2) / 2 / year);
  expect(percentOf(Number(policy.privacy.maxEpsilonPerTask) / 1e6)).toBeOneOf([98, 99]);
  expect(percentOf(maxStarterEpsilon({ ...world.genesis, policy }))).toBe(10);

  const config = yamlOf('production/genesis.yaml');
  config.policy.privacy.yearlyLimit = { epsilon: 5, schedule: 'atOnce', shares: { analytics: 10_000 } };
  expect(privacyOf(GenesisConfig.parse(config).policy.privacy).subjectLimitMicroRho).toEqual(
    policy.privacy.subjectLimitMicroRho,
  );
});

test('its report can be asked of its tables', async () => {
  const { out, err } = await symphony([
    'sql',
    '--check',
    `--file=${inExamples('hospitals/report.sql')}`,
    `--catalogue=${inExamples('hospitals/tables.yaml')}`,
    `--lookup=conditions=${inExamples('hospitals/conditions.csv')}`,
  ]);
  expect(out, err).toBe('All 5 statements can be asked, as one report.');
});

/** A scene on the cluster asks the report of examples/hospitals. These checks need no cluster. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { privacyOf } from '@scs/cli/internal/genesis/build.ts';
import { GenesisConfig } from '@scs/cli/internal/genesis/config.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { policyInForce } from '@scs/protocol/rules';
import { aGenesis, aPolicy } from '@scs/protocol/testing/genesis.ts';
import { enact } from '@scs/protocol/testing/proposals.ts';
import { World } from '@scs/protocol/testing/world.ts';

const inExamples = (file: string): string => join(import.meta.dirname, '../../examples', file);
const yamlOf = (file: string) => parse(readFileSync(inExamples(file), 'utf8'));
const privacyIn = (genesis: string) => privacyOf(GenesisConfig.parse(yamlOf(genesis)).policy.privacy);

test("its proposal gives the demo's group the privacy limits for production", () => {
  const world = World.ready(aGenesis({ policy: { ...aPolicy(), privacy: privacyIn('demo/genesis.yaml') } }));
  enact(world, yamlOf('hospitals/policy.yaml'));
  expect(policyInForce(world).privacy).toEqual(privacyIn('production/genesis.yaml'));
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

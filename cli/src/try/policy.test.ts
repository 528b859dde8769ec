import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { parseEpsilon, parseSym } from '@scs/protocol/core';
import type { QuoteContext } from '@scs/client/sql';
import { chargeOf } from '@scs/trial/internal/policy.ts';
import { policyOption } from './policy.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-policy-test-'));
afterAll(() => rmSync(folder, { recursive: true }));

const privacyUnder = async (name: string) => (await policyOption({ text: () => name }))!.privacy;

test.each([
  ['production', 'production/genesis.yaml'],
  ['study', 'hospitals/group.yaml'],
  ['study', 'governance/study.yaml'],
])('the policy %s is that of examples/%s', async (name, file) =>
  expect(await privacyUnder(name)).toEqual(await privacyUnder(join(import.meta.dirname, '../../../examples', file))),
);

test.each([
  ['{ privacy: consumer }', 3, '0.12'],
  ['{ privacy: production, vaultsPerPerson: 12 }', 12, '0.075'],
])("a group's policy %s gives the limits that group new would", async (policy, vaultsPerPerson, epsilon) => {
  writeFileSync(join(folder, 'group.yaml'), `policy: ${policy}`);
  expect(await privacyUnder(join(folder, 'group.yaml'))).toMatchObject({
    vaultsPerPerson,
    maxEpsilonPerTask: parseEpsilon(epsilon),
  });
});

const OWN_FEES = 'fees: { query: { base: 7, perVault: 0, perSizeBand: [9], perEpsilon: 0 } }';
test.each([
  ['policy: { privacy: production }', '1', '1'],
  ['policy: { privacy: consumer }', '1', '1024'],
  [`policy: { privacy: study, ${OWN_FEES} }`, '7', '9'],
  [`policy: { privacy: consumer, ${OWN_FEES} }`, '7', '9'],
  ['{ profile: pilot, policy: { privacy: study } }', '0', '0'],
])('%s gives the fees that group new would', async (text, base, largestBand) => {
  const file = join(folder, 'group.yaml');
  writeFileSync(file, text);
  const { query } = (await policyOption({ text: () => file }))!.fees;
  expect([query.base, query.perSizeBand.at(-1)]).toEqual([parseSym(base), parseSym(largestBand)]);
});

test('a misspelt name gets the choices', () =>
  expect(privacyUnder('studdy')).rejects.toThrow('production, study, consumer, or'));

test.each([
  ['id,age', 'holds no policy'],
  ['{ kind: policy, set: { privacy.yearlyLimit.epsilom: 2 } }', 'the nearest is privacy.yearlyLimit.epsilon'],
  ['{ kind: policy, set: { privacy.yearlyLimit.epsilon: 50 } }', 'the ceiling is epsilon 10'],
  ['policy: { privacy: {} }', 'maxEpsilonPerTask'],
])('%s is refused', async (text, message) => {
  writeFileSync(join(folder, 'policy.yaml'), text);
  await expect(privacyUnder(join(folder, 'policy.yaml'))).rejects.toThrow(message);
});

test.each([
  ['production', 'quarter'],
  ['study', 'year'],
  ['consumer', 'quarter'],
])('a charge under the policy %s names it, and is of one %s', async (policy, budgetPeriod) => {
  const context = { policy: await policyOption({ text: () => policy }), epochRho: 1, terms: { usage: 'analytics' } };
  expect(chargeOf(0.02, context as QuoteContext)).toEqual({ budget: '2%', budgetPeriod, usage: 'analytics', policy });
});

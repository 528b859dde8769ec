import { expect, test } from 'vitest';
import { aPolicy } from '../testing/genesis.ts';
import { asPilotPolicy } from '../testing/pilot.ts';
import { looserEnclaves, looserLimits } from './loosening.ts';
import { changedPolicy } from './policy-change.ts';
import type { Policy } from './policy.ts';

const GENOA = { cpuid: '00a10f11', minimumTcb: 2n, mitigations: 1n, platformInfo: 1n };
const IMAGE = 'ab'.repeat(48);

test.each<[Partial<Policy['enclave']>, Partial<Policy['enclave']>]>([
  [{ measurements: [] }, { measurements: [IMAGE] }],
  [{ hostData: [] }, { hostData: ['ab'.repeat(32)] }],
  [{ minimumTcb: 0x0201n }, { minimumTcb: 0x0101n }],
  [{ minimumTurinTcb: 2n }, { minimumTurinTcb: 1n }],
  [{ amdProcessors: [GENOA] }, {}],
  [{ amdProcessors: [GENOA] }, { amdProcessors: [{ ...GENOA, mitigations: 0n }] }],
  [{ amdProcessors: [GENOA] }, { amdProcessors: [GENOA, { ...GENOA, cpuid: '00b00f21' }] }],
  [{ amdRevoked: ['1f'] }, {}],
  [{}, { azure: { paravisors: [IMAGE] } }],
  [{ azure: { statelessTpm: true } }, {}],
  [{ tdx: { minimumEvaluation: 2 } }, {}],
  [{}, { tdx: { serviceTds: [IMAGE] } }],
  [{}, { tdx: { tolerate: ['OutOfDate'] } }],
])('C5: enclaves with %o are stricter than with %o', (strictFields, looseFields) => {
  const strict = { ...aPolicy().enclave, ...strictFields };
  const loose = { ...aPolicy().enclave, ...looseFields };
  expect(looserEnclaves(strict, loose)).not.toEqual([]);
  expect(looserEnclaves(loose, strict)).toEqual([]);
});

test.each([
  [{ 'privacy.yearlyLimit.epsilon': '6' }, true],
  [{ 'privacy.vaultsPerPerson': '1' }, true],
  [{ 'privacy.deltaExponent': '3' }, true],
  [{ 'privacy.yearlyLimit.epsilon': '4' }, false],
  [{ 'privacy.vaultsPerPerson': '4' }, false],
  [{ 'privacy.yearlyLimit.shares.marketing': '10000', 'privacy.yearlyLimit.shares.training': 'none' }, false],
  [{ 'privacy.yearlyLimit.schedule': 'none' }, false],
])('C5: a vote for %o raises the yearly limit: %s', (set, isLooser) => {
  const accepted = asPilotPolicy(aPolicy());
  const voted = changedPolicy(accepted, { kind: 'policy', set }) as Policy;
  expect(looserLimits(accepted, voted, 3)).toHaveLength(isLooser ? 1 : 0);
});

test('C5: the end of the yearly limit waits, however small the budgets are', () => {
  const accepted = asPilotPolicy(aPolicy());
  const { yearlyLimit: _, ...privacy } = accepted.privacy;
  expect(looserLimits(accepted, { ...accepted, privacy }, 3)).toEqual(['ends the yearly limit']);
});

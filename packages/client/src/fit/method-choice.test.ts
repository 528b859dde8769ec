import { expect, test } from 'vitest';
import { formatSym, versionHas } from '@scs/protocol/core';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { aStudy, catalogue, policy } from '../study/testing/a-study.ts';
import type { FitOptions } from '../api/options.ts';
import { quoteInGroup } from './in-group.ts';

const { rows } = aStudy({ flow: { kind: 'flow' } }, { sql: 'SELECT subject, sex, age FROM study.patient' });
const quoteUnder = (version: number, options: Partial<FitOptions> = {}) =>
  quoteInGroup(
    rows,
    { kind: 'linear', label: 'age', ...options },
    {
      catalogue,
      policy,
      genesis: aGenesis(),
      has: async (feature) => versionHas(version, feature),
      kube: undefined,
      keys: undefined,
      now: new Date(0),
    },
  );

test.each([
  [6, undefined, undefined],
  [7, 'weighted', undefined],
  [8, 'weighted', 2],
])('version %i fits by the method %s, in the revision %s', async (version, method, revision) => {
  const {
    planned: { fit },
    warnings,
    forecast,
  } = await quoteUnder(version);
  expect([fit.method, fit.revision, warnings]).toEqual([method, revision, []]);
  expect(forecast.forecasts.map(({ people }) => people)).toEqual([10_000, 1_000_000]);
});

test('a group without weighted fits has no Poisson model', async () => {
  await expect(quoteUnder(6, { kind: 'poisson' })).rejects.toThrow('need version');
});

test.each([
  [0n, [{ code: 'older-method' }]],
  [1n, []],
])("a limit of the older method's price less %s gives %j", async (less, warnings) => {
  const maxFee = formatSym((await quoteUnder(6)).cost.price - less);
  expect(await quoteUnder(8, { maxFee })).toMatchObject({ warnings, planned: { warnings } });
});

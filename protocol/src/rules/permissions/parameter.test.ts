import { expect, test } from 'vitest';
import type { Constant } from '../../sql/plan-expressions.ts';
import type { Parameter } from '../../resources/vault-approvals.ts';
import { allows } from './parameter.ts';

const drinks = { values: ['tea', 'coffee'] };
const adults = { from: '18', to: '100' };
const march = { from: '2026-03-01', to: '2026-03-31' };

test.each<[Partial<Parameter>, Constant[], boolean]>([
  [{}, ['beer'], true],
  [{}, [], false],
  [{}, ['beer', null], false],
  [{ column: 'another' }, ['beer'], false],
  [drinks, ['coffee', 'tea'], true],
  [drinks, ['tea', 'beer'], false],
  [drinks, ['beer', 'tea'], false],
  [adults, ['18', '99.5', '100'], true],
  [adults, ['18', '9'], false],
  [adults, ['18', '100.5'], false],
  [adults, ['many'], false],
  [{ from: '-2' }, ['-1', '1000'], true],
  [{ to: '-2' }, ['-1'], false],
  [march, ['2026-03-01', '2026-03-31 23:59:59'], true],
  [march, ['2026-02-28 23:59:59'], false],
  [march, ['2026-04-01'], false],
  [{ from: 'E11', to: 'E14' }, ['E11', 'E14.9'], true],
  [{ from: 'E10', to: 'E14' }, ['E1'], false],
  [{ from: 'E11', to: 'E14' }, [''], false],
  [{ from: '2026-03-01 12:00' }, ['2026-03-01'], false],
  [{ from: '2026-03-01 00:00:00' }, ['2026-03-01'], true],
  [{ from: '2026-03-01T00:00:00Z' }, ['2026-03-01'], true],
  [{ from: '10' }, ['1'], false],
  [{ from: '1.0' }, ['1'], true],
  [{ from: '9.25', to: '10.25' }, ['9.75', '10.25'], true],
  [{ from: '-2' }, ['-3'], false],
  [{ from: '18' }, ['many'], false],
  [{ to: 'many' }, ['18'], false],
  [{ from: 'v2026-03-01 00' }, ['v2026-03-01'], false],
  [{ from: '2026-03-10' }, ['2026-03-1'], false],
])('C5: a parameter with the limits %j allows all of %j: %s', (limits, constants, isAllowed) => {
  expect(allows({ column: 'asked', ...limits }, { column: 'asked', op: 'in', constants })).toBe(isAllowed);
});

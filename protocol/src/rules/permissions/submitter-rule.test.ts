import { expect, test } from 'vitest';
import { actorKey } from '../../testing/keys.ts';
import { anOffer, registerCommand } from '../../testing/statements.ts';
import { World } from '../../testing/world.ts';
import { allowsColumn, ruleRefusal, type RuledUse } from './submitter-rule.ts';

const use = { usage: 'analytics', tables: ['retail.purchase'], reads: [], time: 0 } as const;

test.each([
  ['2027-06-30T23:59:59Z', undefined],
  ['2027-07-01T00:00:00Z', 'RuleEnded'],
])('C5: at %s, a rule until the 30th of June gives %s', (time, code) =>
  expect(ruleRefusal({ until: '2027-06-30' }, { ...use, time: Date.parse(time) })?.code).toBe(code),
);

test('C5: only a rule without tables allows kept features', () => {
  const kept = { ...use, readsKeptFeatures: true };
  expect(ruleRefusal({}, kept)).toBeUndefined();
  expect(ruleRefusal({ tables: [{ name: 'retail.purchase' }] }, kept)?.message).toContain('kept features');
});

test('an offer shows sealed rules', () => {
  const offer = anOffer('alder/shoppers', { rules: [{ actor: actorKey('roastery').address, sealed: 'AA==' }] });
  const world = new World();
  world.block(registerCommand(world, offer));
  expect(world.state.must('vault', offer.vault).rules).toEqual(offer.rules);
});

const tables = [{ name: 'visit' }, { name: 'ward' }, { name: 'patient', columns: ['age'] }];

test.each([
  [{ table: 'visit', column: 'day' }, true],
  [{ table: 'patient', column: 'age' }, true],
  [{ table: 'patient', column: 'sex' }, false],
  [{ table: 'bill', column: 'cost' }, false],
  [{ table: 'visit', column: 'beds', from: 'ward' }, true],
  [{ table: 'visit', column: 'age', from: 'patient' }, false],
  [{ table: 'visit', column: 'cost', from: 'bill' }, false],
  [{ table: 'patient', column: 'age', from: 'bill' }, true],
])("C5: a rule for visits, wards and patients' ages allows %j: %s", (read, isAllowed) => {
  expect([allowsColumn({ tables }, read), allowsColumn({}, read)]).toEqual([isAllowed, true]);
});

const reading = (table: string, ...columns: string[]) => columns.map((column) => ({ table, column }));

test.each<[Partial<RuledUse>, string | undefined]>([
  [{ tables: ['visit', 'patient'], reads: reading('patient', 'age') }, undefined],
  [{ usage: 'marketing' }, 'the usage marketing'],
  [{ tables: ['visit', 'bill'] }, 'the table bill'],
  [{ reads: reading('patient', 'age', 'a', 'b', 'c', 'd') }, 'a, b, c of patient'],
  [{ reads: [...reading('patient', 'sex'), ...reading('bill', 'cost')] }, 'sex of patient'],
  [{ reads: reading('patient', 'a'.repeat(301)) }, `${'a'.repeat(300)} of patient`],
])('C5: a refusal names only a little of what was asked (%#)', (changes, named) => {
  expect(ruleRefusal({ tables, usages: ['analytics'] }, { ...use, tables: [], ...changes })).toEqual(
    named && { code: 'RuleForbids', message: `the rule for this submitter does not allow ${named}` },
  );
});

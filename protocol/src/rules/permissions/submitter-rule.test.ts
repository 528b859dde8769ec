import { expect, test } from 'vitest';
import { aGenesis } from '../../testing/genesis.ts';
import { actorKey } from '../../testing/keys.ts';
import { anOffer, registerCommand } from '../../testing/statements.ts';
import { World } from '../../testing/world.ts';
import { ruleRefusal } from './submitter-rule.ts';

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

test('X4: an offer shows sealed rules from version 5 on', () => {
  const offer = anOffer('alder/shoppers', { rules: [{ actor: actorKey('roastery').address, sealed: 'AA==' }] });
  const register = (protocolVersion: number): unknown => {
    const world = new World(aGenesis({ protocolVersion }));
    world.block(registerCommand(world, offer));
    return world.state.must('vault', offer.vault).rules;
  };
  expect(() => register(4)).toThrow(/takes version 5/);
  expect(register(5)).toEqual(offer.rules);
});

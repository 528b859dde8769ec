import { expect, test } from 'vitest';
import { accountEventsOf, describeAccountEvent } from './account-events.ts';

const data = { role: 1, amount: '250000000', repaid: '0', withheld: '0', ripens_at: '60', expires_at: '86400' };

test.each([
  ['Deposited', {}, /2\.5 SYM \D+$/],
  ['Deposited', { repaid: '50000000' }, /2\.5 SYM .* 0\.5 /],
  ['WithdrawalRequested', {}, /2\.5 SYM .* 1970-01-01T00:01:00.000Z .* 1970-01-02T00:00:00.000Z/],
  ['Withdrawn', {}, /2\.5 SYM/],
  ['RewardClaimed', {}, /2\.5 SYM/],
  ['DividendClaimed', {}, /2\.5 SYM \D+$/],
  ['DividendClaimed', { withheld: '50000000' }, /2\.5 SYM .* 0\.5 SYM/],
  ['Staked', { role: 0 }, /2\.5 SYM as master/],
  ['UnbondRequested', {}, /2\.5 SYM as enterprise.*T00:01:00/],
  ['Unstaked', { role: 2 }, /2\.5 SYM .* producer/],
])('%s with %j is shown in SYM and UTC', (name, change, figures) => {
  const events = accountEventsOf([{ type: `0xa::accounts::${name}`, data: { ...data, ...change } }], '0x000a');
  expect(events.map(describeAccountEvent)).toEqual([expect.stringMatching(figures)]);
});

test('events of other contracts, other kinds and other forms are left out', () => {
  const events = [
    { type: '0xb::accounts::Withdrawn', data },
    { type: '0xa::accounts::Settled', data },
    { type: '0xa::accounts::Withdrawn', data: { amount: '1.5' } },
    { type: '0xa::accounts::Withdrawn', data: { amount: '100000000' } },
  ];
  expect(accountEventsOf(events, '0xa')).toStrictEqual([{ event: 'Withdrawn', amount: '1' }]);
});

import { expect, test } from 'vitest';
import { stub } from '@scs/client/testing/stubs.ts';
import { parseSym } from '@scs/protocol/core';
import { costOfLies } from './cost-of-lies.ts';

const costWith = (enterprise: string, master: string, genesis: object = { chain: { chainId: 1 } }) =>
  costOfLies(
    stub({
      economy: { stakes: { enterprise: parseSym(enterprise), master: parseSym(master) } },
      challenges: { bondBasisPoints: 2500, shareBasisPoints: 1000 },
    }),
    stub(genesis),
  );
const sentences = (...patterns: string[]) => [
  { heading: 'What a proven lie costs', sentences: patterns.map((pattern) => expect.stringMatching(pattern)) },
];

test('H4: a first lie costs three tenths of the stake, of which the challenger gets a tenth', () => {
  expect(costWith('200', '7')).toEqual({
    sections: sentences(
      'bond 200 SYM .* costs it 60 SYM',
      'gets 6 SYM.* loses 25 %',
      'must bond 7 SYM',
      'lose nothing',
    ),
    warnings: [],
  });
});

test('G3: without stakes a lie is free, which gets a warning on mainnet', () => {
  expect(costWith('0', '0')).toEqual({
    sections: sentences('enterprise need not bond', 'gets nothing', 'master need not bond', 'lose nothing'),
    warnings: [
      expect.stringMatching('enterprises and masters no .* economy.stakes.enterprise and economy.stakes.master:'),
    ],
  });
  expect(costWith('0', '7').warnings).toEqual([expect.stringMatching('enterprises no .* economy.stakes.enterprise:')]);
  expect(costWith('0', '0', { chain: { chainId: 2 } }).warnings).toEqual([]);
});

test('a pilot says nothing', () =>
  expect(costWith('0', '0', { profile: 'pilot' })).toEqual({ sections: [], warnings: [] }));

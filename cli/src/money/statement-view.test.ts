/** The statement as docs/guides/money.md shows it. */
import { expect, test } from 'vitest';
import { statementLines } from './statement-view.ts';
import type { Entry, Statement } from './statement.ts';

const QUIET: Statement = {
  account: '0xa',
  namespace: 'retail',
  isPruned: false,
  opening: { time: 'dawn', escrow: '10', debt: '0' },
  entries: [],
  totals: {},
  closing: { time: 'dusk', escrow: '10', debt: '0' },
  unsettled: [],
  refunded: [],
};
const QUIET_LINES = ['Escrow of 0xa, in SYM', '', 'opening at dawn  10', 'closing at dusk  10'];

const anEntry = (kind: Entry['kind'], amount: string, more: Partial<Entry> = {}): Entry => ({
  time: 'noon',
  transaction: '0x1',
  kind,
  amount,
  ...more,
});

test('a period without movements has no table', () => expect(statementLines(QUIET)).toEqual(QUIET_LINES));

test('each kind of entry has its words and its total', () => {
  const entries = [
    anEntry('deposit', '100'),
    anEntry('withdrawal', '-20'),
    anEntry('fee', '-3.45', { batch: '5', objects: ['task/buyers'] }),
    anEntry('fee', '-1', { batch: '5', objects: ['task/slow'], reason: 'TimedOut', quoted: '4' }),
    anEntry('cancelled', '-2', { batch: '5', objects: ['task/a', 'task/b'] }),
    anEntry('bond', '-50', { batch: '6', objects: ['challenge/c'] }),
    anEntry('unnamed', '-30', { batch: '7' }),
    anEntry('unnamed', '-9', { batch: '8', objects: ['task/d'] }),
    anEntry('uncharged', '0.45', { batch: '10' }),
    anEntry('write-off', '2'),
    anEntry('unexplained', '1'),
  ];
  const lines = statementLines({
    ...QUIET,
    entries,
    totals: {
      ...Object.fromEntries(entries.map(({ kind, amount }) => [kind, amount])),
      fee: '-4.45',
      unnamed: '-39',
    },
    closing: { time: 'dusk', escrow: '1', debt: '3' },
  });
  expect(lines.join('\n')).toBe(`Escrow of 0xa, in SYM

TIME  BATCH  AMOUNT  FOR
noon      -     100  deposit
noon      -     -20  withdrawal
noon      5   -3.45  task/buyers
noon      5      -1  task/slow (TimedOut, quoted 4)
noon      5      -2  cancelled task/a, task/b
noon      6     -50  forfeited bond challenge/c
noon      7     -30  unnamed
noon      8      -9  unnamed; its batch has the cancelled task/d
noon     10    0.45  not charged
noon      -       2  debt written off
noon      -       1  UNEXPLAINED

opening at dawn             10
deposits                   100
withdrawals                -20
fees of Tasks            -4.45
fees of cancelled Tasks     -2
forfeited bonds            -50
unnamed charges            -39
fees not charged          0.45
debts written off            2
UNEXPLAINED                  1
closing at dusk             -2  1 in escrow, and a debt of 3

Unnamed charges are for Tasks or bonds that namespace retail does not show: cancelled, deleted, or of another namespace. kubectl symphony group settlement BATCH lists the IDs of a recent batch.
The chain took less than some Tasks' fees, as it does when contribution credits pay a part.
The node's events don't explain its balances. Compare with another --chain-url.`);
});

const AMOUNTS = [
  { object: 'task/a', amount: '12.5' },
  { object: 'task/long', amount: '3' },
];
const AMOUNT_LINES = ['  task/a     12.5', '  task/long     3'];

test.each<[Partial<Statement>, string[]]>([
  [{ unsettled: AMOUNTS }, ['Not settled yet, at most:', ...AMOUNT_LINES]],
  [{ refunded: AMOUNTS }, ['Refunded after a challenge, and never taken:', ...AMOUNT_LINES]],
  [{ isPruned: true }, ['The node has pruned all earlier history. For more, give an archive node as --chain-url.']],
])('%j adds a paragraph', (more, lines) =>
  expect(statementLines({ ...QUIET, ...more })).toEqual([...QUIET_LINES, '', ...lines]),
);

test('without a cluster, the only note on unnamed charges says how to name them', () => {
  const { namespace: _, ...ofChain } = QUIET;
  expect(statementLines({ ...ofChain, totals: { unnamed: '-1' } }).slice(-2)).toEqual([
    '',
    'No cluster was asked. With -n NAMESPACE, this names the Tasks and shows unsettled fees.',
  ]);
});

/**
 * docs/design/settlement.md, "An escrow's statement".
 * The contracts are initialised at version 4, and 64 is the newest.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  anEscrowNode,
  CONTRACT,
  HOUR_SECONDS,
  OWNER,
  type Happening,
  type NodeOptions,
} from '../testing/escrow-node.ts';
import { failureOf } from '../testing/stubs.ts';
import { readEscrowHistory, type HistoryRequest } from './escrow-history.ts';
import { Ledger } from './ledger.ts';

type Happenings = Readonly<Record<number, Happening>>;

const read = async (happenings: Happenings, request: Partial<HistoryRequest> = {}, options: NodeOptions = {}) => {
  const { url, asked } = await anEscrowNode(happenings, options);
  const ledger = new Ledger(url, { chain: { contract: CONTRACT } });
  const until = await ledger.check();
  const history = await readEscrowHistory(ledger, { address: OWNER, until, hints: [], ...request });
  const lines = history.movements.map(({ version, kind, balance, debt }) => `${version} ${kind} ${balance} ${debt}`);
  return { ...history, lines, asked };
};

test('each movement has its amounts, from the opening to the close', async () => {
  const history = await read({
    5: ['deposit', 10n],
    6: ['withdrawal', 3n],
    20: ['fee', 9n],
    30: ['idle', 0n],
    41: ['deposit', 5n],
    50: ['fee', 7n],
    57: ['write-off', 0n],
    64: ['deposit', 8n],
  });
  expect(history).toMatchObject({
    opening: { version: 4n, seconds: 4n * HOUR_SECONDS, balance: 0n, debt: 0n },
    lines: [
      '5 deposit 10 0',
      '6 withdrawal -3 0',
      '20 batch -7 2',
      '41 deposit 3 -2',
      '50 batch -3 4',
      '57 write-off 0 -4',
      '64 deposit 8 0',
    ],
    closing: { version: 64n, seconds: 64n * HOUR_SECONDS, balance: 8n, debt: 0n },
    isPruned: false,
    nextBatch: 3n,
  });
});

test('a deposit that equals a fee hides neither', async () =>
  expect((await read({ 10: ['deposit', 5n], 11: ['fee', 5n] })).lines).toEqual(['10 deposit 5 0', '11 batch -5 0']));

test('whatever happens and whatever is hinted, each transaction is found once, with its amount', async () => {
  const [aVersion, anAmount] = [fc.integer({ min: 5, max: 16 }), fc.bigInt({ min: 1n, max: 3n })];
  const happening = fc.tuple(aVersion, fc.tuple(fc.constantFrom<'deposit' | 'fee'>('deposit', 'fee'), anAmount));
  const someHappenings = fc.uniqueArray(happening, { selector: ([version]) => version, maxLength: 5 });
  await fc.assert(
    fc.asyncProperty(someHappenings, fc.array(fc.bigInt({ min: 0n, max: 20n })), async (happenings, hints) => {
      const { movements } = await read(Object.fromEntries(happenings), { hints }, { newest: 16 });
      expect(movements.map(({ version, balance, debt }) => [Number(version), balance - debt])).toEqual(
        happenings
          .toSorted(([a], [b]) => a - b)
          .map(([version, [kind, amount]]) => [version, kind === 'fee' ? -amount : amount]),
      );
    }),
    { numRuns: 8 },
  );
});

const FEES: Happenings = { 5: ['deposit', 9n], 8: ['fee', 1n], 9: ['fee', 2n], 40: ['fee', 3n], 64: ['fee', 1n] };
const AFTER_EIGHT = { sinceSeconds: 9n * HOUR_SECONDS };
const LATER_FEES = ['9 batch -2 0', '40 batch -3 0', '64 batch -1 0'];
const ofKind = (kind: string, asked: readonly string[]): string[] => asked.filter((one) => one.startsWith(kind));

test('hints in any order spare the search, and those outside the period count for nothing', async () => {
  const { lines, asked } = await read(FEES, { ...AFTER_EIGHT, hints: [40n, 64n, 8n, 9n, 65n, 40n, 1n] });
  expect(lines).toEqual(LATER_FEES);
  expect(ofKind('view', asked)).toEqual(['view 64', 'view 8']);
  expect(asked).not.toContain('transaction 1');
});

test('hints that are halfway, or explain only a part, are listed once', async () => {
  const history = await read({ 5: ['deposit', 9n], 34: ['fee', 1n], 35: ['fee', 2n] }, { hints: [34n] });
  expect(history.lines).toEqual(['5 deposit 9 0', '34 batch -1 0', '35 batch -2 0']);
});

test('while the owner sends nothing, her sequence number is read only at the ends, and nothing twice', async () => {
  const { lines, asked } = await read(FEES, AFTER_EIGHT);
  expect(lines).toEqual(LATER_FEES);
  expect(ofKind('sequence', asked)).toEqual(['sequence 64', 'sequence 8']);
  expect(new Set(asked).size).toBe(asked.length);
});

test.each<[bigint | undefined, NodeOptions, opening: bigint, balance: bigint, isPruned: boolean]>([
  [0n, {}, 4n, 0n, false],
  [8n * HOUR_SECONDS, {}, 7n, 9n, false],
  [8n * HOUR_SECONDS + 1n, {}, 8n, 8n, false],
  [64n * HOUR_SECONDS, {}, 63n, 3n, false],
  [64n * HOUR_SECONDS + 1n, {}, 64n, 2n, false],
  [3n * HOUR_SECONDS, {}, 4n, 0n, false],
  [undefined, { oldest: 3 }, 4n, 0n, false],
  [undefined, { oldest: 8 }, 8n, 8n, true],
  [undefined, { oldest: 64 }, 64n, 2n, true],
  [8n * HOUR_SECONDS, { oldest: 8 }, 8n, 8n, true],
  [9n * HOUR_SECONDS, { oldest: 8 }, 8n, 8n, false],
])('since second %s, a node with %j opens after version %s', async (sinceSeconds, node, version, balance, isPruned) =>
  expect(await read(FEES, { sinceSeconds }, node)).toMatchObject({ opening: { version, balance }, isPruned }),
);

const claiming = (kept: number): NodeOptions => ({ oldest: 100, newest: 100 + 4096, kept: 100 + kept });

test.each([
  [0, 100n],
  [1, 101n],
  [2, 116n],
  [17, 356n],
  [2048, 2148n],
])('a node that lacks the first %i of its 4096 versions gives the history after %s', async (lacking, version) =>
  expect(await read({}, {}, claiming(lacking))).toMatchObject({ opening: { version }, isPruned: true }),
);

test.each([claiming(2049), { oldest: 65, kept: 0 }])('a node with %j gives no history', async (node) =>
  expect(await failureOf(() => read({}, {}, node))).toBe(
    'ChainUnreachable: The node has pruned history that it claims to have. Give another --chain-url.',
  ),
);

test('another failure of the node does not pass for pruning', async () =>
  expect(await failureOf(() => read({}, {}, { failsWith: 400 }))).toContain("the escrow's history"));

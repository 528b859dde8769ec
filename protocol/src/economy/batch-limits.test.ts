/** P1, P3: batches at the edges of what the contract takes. */
import { expect, test } from 'vitest';
import { hex } from '../core/encoding/bytes.ts';
import { encodeSettlementLeaf, listRoot, type Batch, type Transfer } from './settlement-layout.ts';
import {
  batchFault,
  buildBatch,
  buildInstallments,
  tasksThatFit,
  type BatchFault,
  type SettledTask,
} from './settlement.ts';

const DIGEST = 'ab'.repeat(32);
const MOST = 18_446_744_073_709_551_615n;
const place = { number: 5n, epoch: 2n };
const to = (n: number, amount = 1n): Transfer => ({ account: `0x${n.toString(16).padStart(64, '0')}`, amount });
const ones = (length: number): Transfer[] => Array.from({ length }, (_, i) => to(i));

test.each<[string, Partial<Batch>, BatchFault | undefined]>([
  ['no amounts', {}, undefined],
  ['the most of everything', { taskCount: 10_000n, debits: ones(256), credits: ones(256) }, undefined],
  ['the largest amount', { debits: [to(1, MOST)], treasury: MOST }, undefined],
  ['a sum above 64 bits', { debits: [to(1, MOST), to(2)] }, { code: 'AmountOverflow' }],
  ['a task too many', { taskCount: 10_001n }, { code: 'TooMany', list: 'tasks', count: 10_001, limit: 10_000 }],
  ['a credit too many', { credits: ones(257) }, { code: 'TooMany', list: 'credits', count: 257, limit: 256 }],
  ['a negative credit', { credits: [to(1, -1n)], treasury: 1n }, { code: 'MalformedBatch', what: 'amount' }],
  ['a short address', { credits: [{ account: '0x1', amount: 1n }] }, { code: 'MalformedBatch', what: 'address' }],
  ['no root', { tasksRoot: '' }, { code: 'MalformedBatch', what: 'digest' }],
  ['money left over', { debits: [to(1, 3n)], dividends: 2n }, { code: 'SumsDiffer', debits: 3n, distributed: 2n }],
])('a batch with %s', (_, change, fault) => {
  const empty = { ...place, tasksRoot: DIGEST, taskCount: 1n, debits: [], credits: [], dividends: 0n, treasury: 0n };
  expect(batchFault({ ...empty, ...change })).toEqual(fault);
});

/** The task pays one unit to each of `payees` accounts. */
const paying = (payees: number, dividends = 0n, treasury = 0n): SettledTask => {
  const charge = BigInt(payees) + dividends + treasury;
  return {
    leaf: { envelope: DIGEST, evidence: DIGEST, submitter: to(999).account, quote: charge + 4n, charge, refund: 4n },
    split: { credits: ones(payees), dividends, treasury },
  };
};

test.each([
  { quote: 0n, charge: -1n, refund: 1n, problem: 'are not the quote' },
  { quote: 0n, charge: 1n, refund: -1n, problem: 'are not the quote' },
  { quote: 3n, charge: 1n, refund: 1n, problem: 'are not the quote' },
  { quote: 2n, charge: 2n, refund: 0n, problem: 'the split is not the charge' },
])('a payout of 1 with quote $quote, charge $charge and refund $refund is refused', ({ problem, ...amounts }) => {
  const { leaf, split } = paying(1);
  const task = { leaf: { ...leaf, ...amounts }, split };
  expect(() => buildBatch({ ...place, tasks: [task] })).toThrow(problem);
  expect(() => buildInstallments({ ...place, task, mostTransfers: 200 })).toThrow(problem);
});

test('a free task has a leaf, and no debit', () => {
  expect(buildBatch({ ...place, tasks: [paying(0)] })).toMatchObject({ taskCount: 1n, debits: [] });
});

const paidBy = (submitter: string): SettledTask => ({ ...paying(1), leaf: { ...paying(1).leaf, submitter } });

test.each<[string, SettledTask[], number, number]>([
  ['256 debits', ones(257).map(({ account }) => paidBy(account)), Infinity, 256],
  ['as many transfers as are allowed', [paying(2), paying(3)], 3, 1],
  ['256 credits', [paying(256), paying(257)], Infinity, 1],
  ['10,000 tasks, which take no transfer if they are free', Array<SettledTask>(10_001).fill(paying(0)), 0, 10_000],
])('a batch ends after %s', (_, tasks, mostTransfers, count) => {
  expect(tasksThatFit(tasks, mostTransfers)).toBe(count);
});

test('each installment takes what it pays out, and only the last proves the charge', () => {
  const task = paying(5, 10n, 20n);
  const rootOf = (change: object): string => hex(listRoot([encodeSettlementLeaf({ ...task.leaf, ...change })]));
  const early = {
    debits: [to(999, 2n)],
    dividends: 0n,
    treasury: 0n,
    tasksRoot: rootOf({ quote: 0n, charge: 0n, refund: 0n }),
  };
  expect(buildInstallments({ ...place, task, mostTransfers: 3 })).toMatchObject([
    { number: 5n, credits: [to(0), to(1)], ...early },
    { number: 6n, credits: [to(2), to(3)], ...early },
    { number: 7n, credits: [to(4)], debits: [to(999, 31n)], dividends: 10n, treasury: 20n, tasksRoot: rootOf({}) },
  ]);
});

test("installments keep the contract's bound where transfers have none", () => {
  const batches = buildInstallments({ ...place, task: paying(257), mostTransfers: Infinity });
  expect(batches.map(({ credits }) => credits.length)).toEqual([256, 1]);
});

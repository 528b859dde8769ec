/** Tests the output of `status` at each stage of a task. */
import { describe, expect, test } from 'vitest';
import { encodeCanonical, hex } from '@scs/protocol/core';
import { withStoredPlan } from '@scs/protocol/plan';
import { API_VERSION, type Task, type TaskStatus } from '@scs/protocol/resources';
import { coverageFrom } from '@scs/protocol/task';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import type { TaskEvent } from '../kube/objects.ts';
import { withBars } from '../testing/made-up-answers.ts';
import { containing, stub } from '../testing/stubs.ts';
import { coverageNote, summaryLines, taskSummary, unsignedLines } from './task-summary.ts';

const aStatus = (status?: TaskStatus): Task => ({
  apiVersion: API_VERSION,
  kind: 'Task',
  metadata: { name: 'coffee', namespace: 'roastery', uid: '1' },
  spec: aTask().spec(),
  ...(status && { status }),
});

const condition = (type: string, status: 'True' | 'False', message: string) => ({
  type,
  status,
  reason: type,
  message,
  lastTransitionTime: '2026-01-01T00:00:00Z',
});

const proofOf = (record: unknown): NonNullable<TaskStatus['proof']> => ({
  key: 'task/1',
  value: hex(encodeCanonical(record)),
  siblings: [],
  head: { genesis: 'ab'.repeat(32), generation: '0', height: '1', stateRoot: 'ab'.repeat(32), block: 'ab'.repeat(32) },
  votes: [],
});

const lines = (task: Task, events?: readonly TaskEvent[]) => summaryLines(taskSummary(task, events));

test('not seen by the masters yet', () => {
  expect(lines(aStatus())).toEqual([
    'task          roastery/coffee',
    'state         not admitted yet',
    'waiting for   The masters have not decided on it yet.',
  ]);
});

test('under way: what is waited for, deadlines from the record beside it, the Vaults, the fee', () => {
  const world = World.ready();
  const record = world.runTo(world.submit(aTask()), 'dispatched');
  const shown = lines(
    aStatus({
      state: 'dispatched',
      fee: { maximum: '10', locked: '5.25', quoted: '5.25' },
      conditions: [
        condition('Accepted', 'True', 'fits'),
        condition('Completed', 'False', 'The steps before it come first.'),
        condition('Dispatched', 'True', 'sealed'),
        condition('Resolved', 'True', 'has a plan'),
        condition('Verified', 'False', 'No attested enclave yet for alder/shoppers.'),
      ],
      vaults: [
        { vault: 'alder/shoppers', state: 'reserved' },
        { vault: 'birch/shoppers-two', state: 'refused', reason: 'VaultBusy', message: 'not now' },
      ],
      aggregator: '0xabc',
      history: [
        { state: 'accepted', height: 5, time: '2026-01-01T00:00:00.000Z' },
        { state: 'resolving', height: 6, time: '2026-01-01T00:00:00.300Z' },
        { state: 'dispatched', height: 9, time: '2026-01-01T00:00:12.000Z' },
      ],
      proof: proofOf(withStoredPlan(record)),
    }),
    [
      { time: '2026-01-01T00:00:12Z', type: 'Normal', reason: 'Dispatched', message: 'dispatched at height 9' },
      { time: '2026-01-01T00:00:13Z', type: 'Warning', reason: 'ResultNameTaken', message: 'Rename it.' },
    ],
  );
  expect(shown).toEqual([
    'task          roastery/coffee',
    'state         dispatched',
    'waiting for   No attested enclave yet for alder/shoppers.',
    `until         ${new Date(record.deadline).toISOString()}`,
    `ends by       ${new Date(record.finalDeadline).toISOString()}`,
    'fee (SYM)     maximum 10, locked 5.25, quoted 5.25',
    'Vault         alder/shoppers      reserved',
    'Vault         birch/shoppers-two  refused (VaultBusy: not now)',
    'aggregator    0xabc',
    "minimum       Cells below 60 are suppressed, though the task's minimum is 20: up to 3 Vaults may count the same person, so the minimum is multiplied by 3.",
    'steps         Accepted    done     fits',
    '              Resolved    done     has a plan',
    '              Dispatched  done     sealed',
    '              Verified    waiting  No attested enclave yet for alder/shoppers.',
    '              Completed   -',
    'history            0.0 s  accepted, height 5',
    '                   0.3 s  resolving, height 6',
    '                  12.0 s  dispatched, height 9',
    'events        2026-01-01T00:00:12Z  Dispatched: dispatched at height 9',
    '              2026-01-01T00:00:13Z  Warning: ResultNameTaken: Rename it.',
  ]);
});

test('rejected: why, what to change, and what was charged', () => {
  expect(
    lines(
      aStatus({
        state: 'rejected',
        reason: 'FeeAboveMaximum',
        message: 'The quote is 5 SYM, above spec.maxFee 1 SYM. Raise maxFee or ask fewer Vaults.',
        fee: { maximum: '1', locked: '0', charged: '0', freed: '1' },
      }),
    ),
  ).toEqual([
    'task          roastery/coffee',
    'state         rejected (FeeAboveMaximum)',
    'why           The quote is 5 SYM, above spec.maxFee 1 SYM. Raise maxFee or ask fewer Vaults.',
    'fee (SYM)     maximum 1, locked 0, charged 0, freed 1',
  ]);
});

test('completed: result and settlement', () => {
  const shown = lines(
    aStatus({
      state: 'completed',
      result: { configMap: 'coffee-result', digest: 'ab'.repeat(32), provisional: false },
      settlement: { batch: 3, transaction: '0xdef' },
    }),
  );
  expect(shown).toContain('result        ConfigMap coffee-result');
  expect(shown.join()).toContain(
    'kubectl symphony result task/coffee -n roastery --keys FOLDER --save FILE opens it and keeps it',
  );
  expect(shown).toContain('settlement    batch 3, transaction 0xdef');
  expect(shown.join()).not.toContain('waiting');
});

test("for scripts: conditions in the order of a task's life", () => {
  const conditions = ['Accepted', 'AwaitingSettlement', 'Completed', 'Dispatched', 'Resolved', 'Verified'].map((type) =>
    condition(type, 'True', type),
  );
  expect(taskSummary(aStatus({ conditions })).conditions.map(({ type }) => type)).toEqual([
    'Accepted',
    'Resolved',
    'Dispatched',
    'Verified',
    'AwaitingSettlement',
    'Completed',
  ]);
});

test('T7: when the masters delete the Task, and its result with it', () => {
  const task = aStatus({
    state: 'completed',
    history: [{ state: 'completed', height: 1, time: '2026-01-01T00:00:00Z' }],
  });
  const lasting = { ...task, spec: { ...task.spec, ttlSecondsAfterFinished: 60 } };
  expect(lines(lasting)).toContain(
    'deleted at    2026-01-01T00:01:00.000Z, its result too (spec.ttlSecondsAfterFinished)',
  );
  expect(taskSummary(task).deletedAt).toBeUndefined();
});

describe('without a readable record', () => {
  const history = [{ state: 'accepted' as const, height: 1, time: '2026-01-01T00:00:00Z' }];
  test('the end follows from admission and the spec', () => {
    expect(taskSummary(aStatus({ state: 'accepted', history }))).toMatchObject({
      finalDeadline: '2026-01-01T00:10:00.000Z',
    });
  });
  test('a record that is none is left aside', () => {
    const summary = taskSummary(aStatus({ state: 'accepted', history, proof: { ...proofOf({ a: 1 }) } }));
    expect(summary.finalDeadline).toBe('2026-01-01T00:10:00.000Z');
    expect(summary.deadline).toBeUndefined();
  });
});

const START = '2026-01-01T00:00:00Z';
const numbered = (length: number, fields: (i: number) => object) => Array.from({ length }, (_, i) => fields(i));
const sites = (length: number) =>
  numbered(length, (i) => ({
    vault: `v${i}`,
    state: i ? 'ready' : 'refused',
    ...(i === 0 && { reason: 'Late', message: 'Slow.' }),
  }));

test.each([
  [{ vaults: sites(21) }, /\nVaults\|1 refused, 20 ready;.*\nVault\|v0\|refused \(Late: Slow\.\)$/],
  [{ vaults: sites(20) }, /new\nVault\|v0[^]*v19\|ready$/],
  [
    { vaults: [{ vault: 'v', state: 'released', releasedAt: '2026-01-01T00:00:02.5Z' }], history: [{ time: START }] },
    /released after 2.5 s\n/,
  ],
  [
    {
      training: {
        round: '2/3',
        rounds: [
          { task: 'a', outcome: 'verified', charged: '4' },
          { task: 'b', outcome: 'running' },
        ],
        interrupted: [{ task: 'c', spentBudget: true }, { task: 'd' }],
      },
    },
    /round\|2 of 3\nrounds\|a\|verified, charged 4 SYM\nb\|running\noutages\|c\|interrupted, its budget.*\nd\|interrupted, no budget/,
  ],
  [
    { result: { configMap: 'm', invalid: true }, settlement: { batch: 3 }, plan: ['p'] },
    /m, invalid.*\nsettlement\|batch 3\nplan\|p$/,
  ],
  [{ result: { configMap: 'm', provisional: true } }, /m, provisional\n/],
  [
    { events: numbered(11, (time) => ({ time, type: time === 2 ? 'Warning' : 'Normal', reason: 'R', message: 'm' })) },
    /events\|1\|R: m\n2\|Warning: R: m\n/,
  ],
])('long lists, rounds and events are summed up (%#)', (fields, text) =>
  expect(
    withBars(
      summaryLines(stub({ task: 'a/b', state: 'new', vaults: [], conditions: [], history: [], ...fields })),
    ).join('\n'),
  ).toMatch(text),
);

test.each([
  [[], undefined],
  [['a'], containing('2 of 3 Vaults answered, without a.')],
  [['a', 'b', 'c'], containing('without a and 2 more.')],
])('the row of a result without %j', (names, note) =>
  expect(
    coverageNote(
      coverageFrom(
        2,
        names.map((vault) => ({ vault, reason: 'NoAnswer' })),
      ),
    ),
  ).toEqual(note),
);

test('an unsigned Task leads to its answer', () =>
  expect(
    withBars(
      unsignedLines(
        stub({
          task: 'a/b',
          state: 'answered',
          reason: 'Done',
          message: 'm',
          fee: { charged: '2' },
          signer: { secret: 's', task: 't' },
        }),
      ),
    ),
  ).toEqual([
    'task|a/b, unsigned',
    'state|answered (Done)',
    'why|m',
    'fee (SYM)|charged 2',
    'answer|Secret s',
    'signed task|kubectl symphony status task/t -n a',
  ]));

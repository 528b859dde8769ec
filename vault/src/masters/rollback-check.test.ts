/**
 * B4, B8: the journal's numbers and heads that masters see tell nothing of who was in a task, and
 * still show an older copy or a second one.
 */
import { mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import type { Command } from '@scs/protocol/log';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import type { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import { TaskFollower } from '../tasks/follower.ts';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { openSlice } from '../tasks/open-slice.ts';
import { storeAndRelease, type ReleaseContext } from '../tasks/release.ts';
import type { JournalHead } from '../journal/chain.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { aGroup, OTHERS, OURS } from '../testing/a-group.ts';
import { SliceEnclave } from '../testing/a-slice.ts';
import { bought, fill, granted, openStore } from '../testing/a-store.ts';
import { aStore } from '../testing/store-for-test.ts';
import { reportJournal } from './journal-reports.ts';
import {
  cachedRollbackRefusal,
  lastReportedHead,
  nextJournalHead,
  peekNextJournalHead,
  refreshedRollbackRefusal,
  rollbackRefusal,
} from './rollback-check.ts';

let store: VaultStore;
let folder: string;
let masters: WorldMasters;
let context: ReleaseContext;
const vaultOf = async (): Promise<void> => {
  ({ store, folder } = await aStore({ vault: OURS }));
  await fill(store, ['ann', 'bob'].map(bought), ['ann', 'bob', 'zoe'].map(granted));
  ({ masters, context } = aGroup(store));
};
beforeEach(vaultOf);

const settle = (uid: string, of = context): Promise<void> =>
  new TaskFollower({ ...of, masters, log: silent }).reconcile(masters.world.task(uid));
const reserved = async (of = context): Promise<string> => {
  const uid = masters.world.submit(aTask().asking());
  await settle(uid, of);
  return uid;
};
const released = async (uid: string): Promise<void> => {
  const { world } = masters;
  world.answer(uid, OTHERS);
  const enclave = await SliceEnclave.start(world.genesisDigest, uid);
  world.block(enclave.ready(uid));
  const slice = await openSlice(uid, enclave.sealKey, context);
  if (!slice.ok) throw new Error(slice.refusal.code);
  const { input } = await enclave.receive(slice.parts, world.task(uid).envelope!);
  if (input.kind !== 'snapshot') throw new Error('stored before anything was released');
  expect(await storeAndRelease(await enclave.compute(uid, input, [1n, 0n, 0n]), context)).toMatchObject({ ok: true });
};
const journalIn = (command: Command): readonly JournalHead[] => {
  if (command.type === 'slice.release') return [command.receipt.journal];
  return command.type === 'vault.answer' && command.statement.answer.kind === 'reserved'
    ? [command.statement.answer.journal]
    : [];
};
const said = (): readonly JournalHead[] => masters.submitted.flatMap(journalIn);
const revokes = (subject: string) => store.consent({ subject, usage: 'marketing', state: 'revoked', time: Date.now() });

if (LONG_RUN)
  test('B4, B8: receipts have the same numbers whoever revokes in between, and whoever is imported; no head is said twice', async () => {
    const between = {
      nobody: () => Promise.resolve(),
      'somebody without records': () => revokes('zoe'),
      'a subject of the task': () => revokes('ann'),
      'an import of many': () =>
        fill(
          store,
          Array.from({ length: 600 }, (_, i) => bought(`subject ${i}`)),
          [],
        ),
    };
    const numbers: (readonly bigint[])[] = [];
    for (const happens of Object.values(between)) {
      await vaultOf();
      const uid = await reserved();
      await happens();
      await released(uid);
      await reserved();
      numbers.push(said().map(({ sequence }) => sequence));
      expect(new Set(said().map(({ head }) => head)).size).toBe(said().length);
    }
    expect(numbers).toEqual(numbers.map(() => numbers[0]));
  });

test('B8: a Vault whose last statement had the sequence of its journal, as earlier versions say it, goes on from there', async () => {
  const { world } = masters;
  const { publicKey, noiseKeyCommitment } = store.keys;
  const journal = await store.journal();
  world.block(registerCommand(world, anOffer(OURS, { publicKey, noiseKeyCommitment, revision: 2, journal })));
  await reserved();
  expect(said().map(({ sequence }) => sequence)).toEqual([journal.sequence + 1n]);
});

/** A copy of the Vault as it is now, which runs beside it. */
const copied = async (): Promise<ReleaseContext> => {
  const copy = join(folder, 'data', 'store', 'copy.db');
  await store.database.copyTo(copy, 'ab'.repeat(32));
  await mkdir(join(folder, 'second', 'data'), { recursive: true });
  await rename(copy, join(folder, 'second', 'data', 'vault.db'));
  const second = await openStore(join(folder, 'second'), { vault: OURS });
  onTestFinished(() => second.close());
  return { ...context, store: second };
};

test('B8: of two copies of a Vault that run at once, one speaks', async () => {
  await reserved();
  const second = await copied();
  const stateOf = (uid: string) => masters.world.task(uid).parts.find(({ vault }) => vault === OURS)!.state;
  expect(stateOf(await reserved(second))).toBe('reserved');
  expect(stateOf(await reserved())).toBe('asked');
  expect(stateOf(await reserved(second))).toBe('reserved');
});

const DAY_MS = 86_400_000;
/** Runs the Vault's reports from noon on. The function advances to the next report, and returns its time. */
const reporting = () => {
  const clock = fakeClock(DAY_MS / 2);
  const stop = new AbortController();
  const loop = reportJournal({ ...context, masters, log: silent }, clock, stop.signal);
  onTestFinished(() => {
    stop.abort();
    return loop;
  });
  return async (): Promise<number> => {
    const before = masters.submitted.length;
    clock.advance(await clock.untilSleeping());
    const leadMs = await clock.untilSleeping();
    expect(masters.submitted).toHaveLength(before);
    clock.advance(leadMs);
    await clock.untilSleeping();
    return clock.now();
  };
};

test('B8: a Vault without tasks notices that it was rolled back to before its last report', async () => {
  const older = await copied();
  const untilMidnight = reporting();
  await revokes('ann');
  expect(await rollbackRefusal(older)).toBeUndefined();
  await untilMidnight();
  expect(await rollbackRefusal(older)).toMatchObject({ code: 'JournalBehind' });
  expect(await rollbackRefusal(context)).toBeUndefined();
});

test('B4, B8: reports leave at fixed times with a new head, whether or not somebody has revoked', async () => {
  const untilMidnight = reporting();
  const times = [await untilMidnight(), await untilMidnight()];
  await revokes('ann');
  times.push(await untilMidnight());
  expect(times).toEqual([DAY_MS, 2 * DAY_MS, 3 * DAY_MS]);
  const heads = masters.submitted.flatMap((sent) => (sent.type === 'vault.journal' ? sent.statement.journal : []));
  expect(heads.map(({ sequence }) => sequence - heads[0]!.sequence)).toEqual([0n, 1n, 2n]);
  expect(new Set([...heads, await store.journal()].map(({ head }) => head)).size).toBe(4);
});

test('B8: a Vault sends no report to a group of version 10', async () => {
  const { world } = masters;
  world.state = world.state.put('meta', '', { ...world.state.must('meta'), protocolVersion: 10 });
  await reporting()();
  expect(masters.submitted).toEqual([]);
});

const showForeignHead = (sequence: bigint): void => {
  masters.world.state = masters.world.state.put('journal', OURS, { sequence, head: 'ee'.repeat(32) });
};

test('B8: statements that are made at once get a number each, which masters that lag do not take back', async () => {
  expect(await peekNextJournalHead(store)).toMatchObject({ sequence: 1n });
  const heads = await Promise.all([1, 2, 3].map(() => nextJournalHead(context)));
  expect(new Set(heads.map((head) => 'sequence' in head && head.sequence))).toEqual(new Set([1n, 2n, 3n]));
  expect([await rollbackRefusal(context), lastReportedHead(store).sequence]).toEqual([undefined, 3n]);
});

test('B8: a Vault that has passed is checked again only when it is refreshed, and only for a later head', async () => {
  expect(await refreshedRollbackRefusal(context, 1)).toBeUndefined();
  showForeignHead(1n);
  expect(await cachedRollbackRefusal(context)).toBeUndefined();
  expect(await refreshedRollbackRefusal(context, 1)).toMatchObject({ code: 'JournalBehind' });
  await nextJournalHead(context);
  expect(await refreshedRollbackRefusal(context, 1)).toBeUndefined();
  masters.world.state = masters.world.state.drop('journal', OURS);
  expect(await refreshedRollbackRefusal(context, 1)).toBeUndefined();
});

test('B8: a foreign head stops all statements, unless another Vault is registered under the name', async () => {
  const { world } = masters;
  showForeignHead(9n);
  expect(await nextJournalHead(context)).toMatchObject({ code: 'JournalBehind' });
  world.state = world.state.put('vault', OURS, { ...world.state.must('vault', OURS), publicKey: 'ee'.repeat(32) });
  expect(await nextJournalHead(context)).toMatchObject({ sequence: 10n });
});

test("B8: each question to the masters has the caller's time limit", async () => {
  const limits = new Set<number | undefined>();
  masters.getLeaf = (key, options) => {
    limits.add(options?.timeoutMs);
    return Promise.resolve(masters.leaf(key));
  };
  await cachedRollbackRefusal(context, 70);
  await refreshedRollbackRefusal(context, 70);
  expect([...limits]).toEqual([70]);
});

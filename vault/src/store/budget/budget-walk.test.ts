/**
 * B5 in the store itself: random steps of reserve, commit, release, replenish, revoke, grant,
 * erase, upload, restart, and restore from an old backup, each compared with the pure ledger; once
 * more in a process that is killed in the middle of them. Seeded. `crash.test.ts` kills a Vault at
 * each step of a task.
 */
import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { LONG_RUN, soak } from '@scs/protocol/testing/long-run.ts';
import {
  commitReservation,
  dropSubjects,
  emptyLedger,
  releaseReservation,
  replenish as replenished,
  reserve,
  type Ledger,
  type LedgerStep,
} from '@scs/protocol/testing/economy/ledger.ts';
import { xorshift32 } from '@scs/protocol/testing/privacy/budget-walk.ts';
import { aFolder } from '../../testing/a-store.ts';
import { DyingHost, HereHost, type StoreHost } from '../../testing/store-hosts.ts';

const LIMIT = 100n;
const PEOPLE = ['ann', 'bob', 'cem', 'dua'];
const TASKS = 10;
const SEED_OF_DEATHS = 5;
let folder: string;
let remove: () => Promise<void>;
let host: StoreHost;
let place: string;
const start = (): Promise<void> => host.start(join(folder, place), folder);
beforeEach(async () => {
  ({ folder, remove } = await aFolder());
  place = 'first';
});
afterEach(async () => {
  await host.stop();
  await remove();
});

const accounts = async (): Promise<readonly string[]> => {
  const { rows, highest } = await host.call('accounts');
  expect(rows.filter(({ reserved, spent }) => reserved + spent > highest)).toEqual([]);
  return rows.map(({ id, reserved, spent }) => `${id}: ${reserved}+${spent}`);
};

const walk = async (seed: number, steps: number): Promise<void> => {
  const roll = xorshift32(seed);
  let model: Ledger = emptyLedger;
  const after = (step: LedgerStep): void => void (model = step.ok ? step.ledger : model);
  const recorded = new Set<string>();
  const consenting = new Set<string>();
  /** No file brings records of these people, until they grant again. */
  const stillErased = new Set<string>();
  /** Order of the accounts' numbers. */
  const known: string[] = [];
  const asks = new Map<string, { ask: bigint; erased: Set<string> }>();
  let count = 0;
  let uploads = 0;
  const task = (): string => `t${roll(TASKS)}`;
  const person = (): string => PEOPLE[roll(PEOPLE.length)]!;
  const upload = async (subject: string): Promise<void> => {
    if (recorded.has(subject)) return;
    await host.call('upload', subject, ++uploads);
    if (!stillErased.has(subject)) recorded.add(subject);
    if (!known.includes(subject)) known.push(subject);
  };
  const say = async (subject: string, state: 'granted' | 'revoked'): Promise<void> => {
    await host.call('consent', subject, state);
    if (state === 'granted') stillErased.delete(subject);
    if (state === 'granted') consenting.add(subject);
    else consenting.delete(subject);
    if (!known.includes(subject)) known.push(subject);
  };
  const moves: readonly (() => Promise<void>)[] = [
    async () => {
      const name = task();
      const ask = BigInt(5 + roll(40));
      const taken = await host.call('reserve', name, ask);
      if (asks.has(name) || !taken) return;
      asks.set(name, { ask, erased: new Set() });
      model = reserve(
        model,
        name,
        ask,
        known.filter((s) => recorded.has(s) && consenting.has(s)),
        LIMIT,
      );
    },
    async () => {
      const name = task();
      const used = (asks.get(name)?.ask ?? 0n) / BigInt(1 + roll(3));
      await host.call('commit', name, used);
      after(commitReservation(model, name, used));
    },
    async () => {
      const name = task();
      await host.call('release', name);
      after(releaseReservation(model, name));
    },
    async () => {
      count += roll(2);
      const times = count;
      const before = await host.call('journalLength');
      if (times > 0) await host.call('replenish', times);
      if ((await host.call('journalLength')) > before) model = replenished(model);
    },
    async () => {
      const name = task();
      await host.call('refresh', name);
      after(
        dropSubjects(model, name, new Set(known.filter((s) => !consenting.has(s) || asks.get(name)?.erased.has(s)))),
      );
    },
    () => upload(person()),
    () => say(person(), 'granted'),
    () => say(person(), 'revoked'),
    async () => {
      const subject = person();
      await host.call('erase', subject);
      stillErased.add(subject);
      recorded.delete(subject);
      consenting.delete(subject);
      for (const { erased } of asks.values()) erased.add(subject);
    },
    async () => {
      await host.stop();
      await start();
    },
    async () => {
      await host.stop();
      await rm(join(folder, 'backup'), { recursive: true, force: true });
      await cp(join(folder, place), join(folder, 'backup'), { recursive: true });
      await start();
    },
  ];
  for (const subject of PEOPLE) {
    await upload(subject);
    await say(subject, 'granted');
  }
  const order = [0, 0, 0, 0, 0, 1, 1, 1, 2, 3, 4, 4, 5, 6, 6, 7, 8, 9, 10];
  for (let step = 0; step < steps; step++) {
    await moves[order[roll(order.length)]!]!();
    const expected = known.flatMap((s, i) => {
      const account = model.accounts.get(s);
      return account && account.reserved + account.spent > 0n ? [`${i + 1}: ${account.reserved}+${account.spent}`] : [];
    });
    expect(await accounts(), `step ${step}`).toEqual(expected);
  }
  // Records are in no journal (B8), so a restore is compared at the end alone.
  const before = await accounts();
  await host.stop();
  await cp(join(folder, place), join(folder, 'gone'), { recursive: true });
  place = 'backup';
  await start();
  expect(await accounts()).toEqual(before);
};

test.each(soak({ short: [7], long: [7, 8] }))(
  'B5, B2, C2, C4, B8: the store stays with the ledger, whatever comes (seed %i)',
  async (seed) => {
    host = new HereHost();
    await start();
    await expect(walk(seed, 90)).resolves.toBeUndefined();
  },
);

if (LONG_RUN)
  test('B5, B8: the same with kill -9 in the middle of every step there is, restarts and restore included', async () => {
    const dying = new DyingHost(xorshift32(SEED_OF_DEATHS));
    host = dying;
    await start();
    await walk(9, 60);
    expect(dying.deaths).toBeGreaterThan(20);
  });

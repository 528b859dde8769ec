/** For tests: a real Vault whose masters certify anything, and whose volume can be restored. */
import { mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { fromHex, hex } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import { encodePlan } from '@scs/protocol/plan';
import { useChecker, type ListedUse, type UseQuery } from '@scs/protocol/rules';
import {
  decodeEnvelope,
  encodeEnvelope,
  envelopeDigest,
  envelopeKey,
  type SnapshotInput,
  type TaskEnvelope,
  type TaskRecord,
} from '@scs/protocol/task';
import { aPilot } from '@scs/protocol/testing/pilot.ts';
import { aTask, type TaskBuilder } from '@scs/protocol/testing/task.ts';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import { StoreError } from '../store/database/database.ts';
import { TaskFollower } from '../tasks/follower.ts';
import { openSlice, type OpenOptions } from '../tasks/open-slice.ts';
import type { SliceReleaseRequest } from '../tasks/release.ts';
import { UseLog } from '../uses/use-log.ts';
import { aGroupForAllClasses, OTHERS, OURS } from './a-group.ts';
import { SliceEnclave } from './a-slice.ts';
import { aFolder, bought, copiedIn, fill, granted, openStore } from './a-store.ts';
import { DATA_KEY } from './empty-database.ts';

const PEOPLE = ['ann', 'bob', 'cem'];

/** Epsilon 0.1 costs 5,000 micro-rho. Each of a pilot's two usages has about 77,000 a year. */
export const asking = (epsilon = '0.1', product = 'coffee'): TaskBuilder =>
  aTask().asking().query(product).epsilon(epsilon);

export const aVaultUnderLiars = async (manifest: object = {}, genesis: Genesis = aPilot()) => {
  const { folder, remove } = await aFolder();
  const faults = { at: '' };
  const onStep = (step: string): void => {
    if (step === faults.at) throw new StoreError('StoreFailed', 'died here', undefined);
  };
  const start = (volume: string) => openStore(join(folder, volume), { vault: OURS, onStep, ...copiedIn(folder, OURS) });
  const first = await start('first');
  await fill(first, PEOPLE.map(bought), PEOPLE.map(granted));
  const group = aGroupForAllClasses(first, genesis, manifest);
  const context = { ...group.context, log };
  onTestFinished(() => context.store.close().then(remove));
  const { masters } = group;
  const { world } = masters;
  const unspent = world.state;
  const envelopes = new Map<string, string>();
  const getLeaf = masters.getLeaf.bind(masters);
  masters.getLeaf = async (key, options) => {
    const leaf = await getLeaf(key, options);
    return leaf && { ...leaf, value: envelopes.get(key) ?? leaf.value };
  };
  let enclaves = 0;

  const certify = (record: TaskRecord): void => void (world.state = world.state.put('task', record.uid, record));
  /** Returns the Vault's answer to this record, if it gives one. */
  const show = async (record: TaskRecord): Promise<string | undefined> => {
    const before = masters.submitted.length;
    await new TaskFollower({ ...context, uses: new UseLog(context) }).reconcile(record);
    const answer = masters.submitted.slice(before).findLast((one) => one.type === 'vault.answer')?.statement.answer;
    return answer?.kind === 'refused' ? answer.code : answer?.kind;
  };
  const seat = async (uid: string): Promise<SliceEnclave> => {
    const enclave = await SliceEnclave.start(world.genesisDigest, `enclave ${++enclaves}`);
    world.block(enclave.ready(uid));
    return enclave;
  };
  const open = async (uid: string, { sealKey }: SliceEnclave, options?: OpenOptions): Promise<string> => {
    const opened = await openSlice(uid, sealKey, context, options);
    return opened.ok ? 'opened' : opened.refusal.code;
  };
  const check = useChecker(OURS, genesis, [genesis.policy]);

  return {
    context,
    masters,
    world,
    faults,
    certify,
    show,
    seat,
    open,
    /** The masters roll their log back to before the first task, and admit this one. */
    afterRollback: (task: TaskBuilder): TaskRecord => {
      world.state = unspent;
      return world.task(world.submit(task));
    },
    dispatch: async (uid = world.submit(asking())): Promise<string> => {
      await show(world.task(uid));
      world.answer(uid, OTHERS);
      return uid;
    },
    /** Starts the task's slice again, with new keys. */
    run: async (uid: string): Promise<string> => open(uid, await seat(uid)),
    compute: async (uid: string): Promise<SliceReleaseRequest> => {
      const enclave = await seat(uid);
      const opened = await openSlice(uid, enclave.sealKey, context);
      if (!opened.ok) throw new Error(opened.refusal.code);
      const { input } = await enclave.receive(opened.parts, world.task(uid).envelope!);
      return enclave.compute(uid, input as SnapshotInput, [3n, 0n, 0n]);
    },
    /** Certifies a changed task with an envelope that fits it. */
    swap: (uid: string, { name, spec, plan }: TaskRecord, changes: Partial<TaskEnvelope> = {}): void => {
      const before = decodeEnvelope(fromHex(masters.leaf(envelopeKey(uid))!.value));
      const envelope = { ...before, plan: hex(encodePlan(plan!)), ...changes };
      envelopes.set(envelopeKey(uid), hex(encodeEnvelope(envelope)));
      certify({ ...world.task(uid), name, spec, plan: plan!, envelope: envelopeDigest(envelope) });
    },
    /** Returns a record by which the task ended before it had an enclave. */
    refunded: (uid: string): TaskRecord => {
      const parts = world.task(uid).parts.map(({ enclave: _enclave, release: _release, ...part }) => part);
      return { ...world.task(uid), state: 'rejected', parts };
    },
    /** Makes a backup, and returns the function that restores it. */
    backUp: async (): Promise<() => Promise<void>> => {
      const copy = join(folder, 'first', 'data', 'store', 'copy.db');
      await first.database.copyTo(copy, DATA_KEY);
      await mkdir(join(folder, 'restored', 'data'), { recursive: true });
      await rename(copy, join(folder, 'restored', 'data', 'vault.db'));
      return async () => {
        await first.close();
        context.store = await start('restored');
      };
    },
    lines: async (query: UseQuery = {}): Promise<(ListedUse & { readonly problem: string | undefined })[]> => {
      const { lines } = await new UseLog(context).read({ ...query, verify: 'journal' });
      return lines.map((use) => ({ ...use, problem: use.journalProblem ?? check(use, use.proof ?? '') }));
    },
    alerts: async (): Promise<number> => {
      const uses = new UseLog(context);
      await uses.catchUp();
      return uses.differences;
    },
  };
};
export type VaultUnderLiars = Awaited<ReturnType<typeof aVaultUnderLiars>>;

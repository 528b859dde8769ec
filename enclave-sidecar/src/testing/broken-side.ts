/** For tests: a join's slice or reviewer whose host has broken it, and sends rows of its choice. */
import { joinRowBytes, runningReview, type TaskRecord } from '@scs/protocol/task';
import type { MastersPort } from '@scs/proto';
import { sendRows } from '../slice/send-rows.ts';
import { fieldCount } from '../join/side.ts';
import { SubjectRows } from '../join/subject-rows.ts';
import { becomeReady, forEachMailbox, submitUntilDecided } from '../session.ts';
import type { runSlice } from '../slice/slice.ts';
import { VaultLink, type SliceSession } from '../slice/vault-link.ts';
import type { FakeVault } from './fake-vault.ts';

const takeSeat = async (session: SliceSession): Promise<void> => {
  const { task, subject: vault, keys, genesisDigest } = session;
  if (session.role !== 'review') return void (await becomeReady(session));
  await becomeReady(session, (now) => runningReview(now, vault)?.enclave?.sealKey === keys.sealKey);
  const statement = { task, vault, finding: 'ReplayMatches' } as const;
  const signature = keys.sign('review.replayed', genesisDigest, statement);
  const isDecided = (now: TaskRecord): boolean => runningReview(now, vault)?.finding !== undefined;
  await submitUntilDecided(session, { type: 'review.replayed', statement, signature }, isDecided);
};

/** Stores only the blobs whose names match. */
const storing = (session: SliceSession, names: RegExp): SliceSession => {
  const putBlob = (...call: Parameters<MastersPort['putBlob']>): Promise<unknown> =>
    names.test(call[1]) ? session.masters.putBlob(...call) : Promise.resolve();
  const get = (real: MastersPort, key: keyof MastersPort) => (key === 'putBlob' ? putBlob : real[key]?.bind(real));
  return { ...session, masters: new Proxy(session.masters, { get }) };
};

/**
 * Its Vault has released. It tells the other slices the digest of `claimed`, and gives the joiner
 * `sent`. Its own Vault accepts anything.
 */
export const brokenSide =
  (own: FakeVault, claimed: Uint8Array, sent: Uint8Array): typeof runSlice =>
  async (session) => {
    await takeSeat(session);
    await forEachMailbox(session, async (current, record) => {
      using vault = new VaultLink(current, record);
      const opened = await vault.open();
      if ('kind' in opened) return;
      const send = (bytes: Uint8Array, names: RegExp): Promise<void> => {
        const rows = new SubjectRows(joinRowBytes(fieldCount(record.plan!, own.vault)));
        rows.add(0, new Uint32Array(bytes.length / rows.rowBytes), bytes);
        own.binding = undefined;
        return sendRows(storing(current, names), record, { ...own.stored!, rows, input: opened.input });
      };
      await send(claimed, /(key|digest)$/);
      await send(sent, /\/\d$/);
    });
    return 'Stopped';
  };

/** For tests: a released task that has kept an audience of these subjects for three days. */
import { subjectId } from '../store/subjects/subjects.ts';
import { commitmentsOf } from '../store/tasks/commitments.ts';
import type { VaultStore } from '../store/vault-store.ts';

export const keepAudience = async (
  store: VaultStore,
  task: string,
  members: readonly string[],
  submitter = '0xabc',
): Promise<void> => {
  const reserved = await store.reserve({
    task,
    submitter,
    nonce: task,
    domain: store.domains[0]!,
    usage: 'marketing',
    ask: 1n,
    limit: 10n ** 12n,
  });
  if (!reserved.ok) throw new Error(reserved.code);
  const { reservation } = reserved;
  const charged = (await store.eligible(reservation)).ids();
  const bitmap = new Uint8Array(Math.ceil(charged.length / 8));
  for (const member of members) {
    const place = charged.indexOf(Number(await store.database.read((sql) => subjectId(sql, member))));
    bitmap[place >> 3]! |= 1 << (place & 7);
  }
  const { snapshot, consent } = commitmentsOf(reservation, await store.snapshot(reservation.snapshot));
  const stored = await store.storeOutput({
    task,
    envelope: 'e',
    snapshotCommitment: snapshot,
    consentCommitment: consent,
    output: Uint8Array.of(1),
    evidence: Uint8Array.of(2),
    audience: { bitmap, expiresSeconds: 3 * 86_400, name: `roastery/${task}` },
  });
  if (!stored.ok) throw new Error(stored.code);
  await store.commit(task, 1n, 1n);
};

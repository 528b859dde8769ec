/**
 * Sends the Vault's signed statements to the masters, each with a number and a journal head (rule
 * B8, `rollback-check.ts`). If another statement of this Vault overtakes one (JournalBehind), it is
 * signed again with the next number. The masters ignore the number when they compare statements.
 */
import { signStatement } from '@scs/protocol/core';
import type { Command, VaultAnswer } from '@scs/protocol/log';
import type { ReleaseStatement, SignedSliceEvidence } from '@scs/protocol/task';
import type { MastersPort, SubmitResult } from '@scs/proto';
import { rollbackRefusal, nextJournalHead } from './rollback-check.ts';
import type { JournalHead } from '../journal/chain.ts';
import type { VaultStore } from '../store/vault-store.ts';

export interface StatementSender {
  readonly store: VaultStore;
  readonly masters: Pick<MastersPort, 'getLeaf' | 'submit'>;
  readonly genesisDigest: string;
}
const MAX_OVERTAKEN = 16;

const submitStatement = async (
  sender: StatementSender,
  sign: (journal: JournalHead) => Command,
): Promise<SubmitResult> => {
  for (let overtaken = 1; ; overtaken++) {
    const next = await nextJournalHead(sender);
    if ('code' in next) return { ok: false, ...next };
    const reply = await sender.masters.submit(sign(next));
    if (reply.ok || reply.code !== 'JournalBehind' || overtaken >= MAX_OVERTAKEN) return reply;
    const refused = await rollbackRefusal(sender);
    if (refused) return { ok: false, ...refused };
  }
};

type SignedAnswerBody = VaultAnswer['answer'];
export type UnsignedAnswer =
  | Exclude<SignedAnswerBody, { kind: 'reserved' }>
  | Omit<Extract<SignedAnswerBody, { kind: 'reserved' }>, 'journal'>;
export type ReservationAnswer = Extract<UnsignedAnswer, { kind: 'reserved' | 'refused' }>;

/** Throws MastersUnavailable. */
export const sendAnswer = (sender: StatementSender, task: string, answer: UnsignedAnswer): Promise<SubmitResult> =>
  answer.kind === 'reserved'
    ? submitStatement(sender, (journal) => answerCommand(sender, task, { ...answer, journal }))
    : sender.masters.submit(answerCommand(sender, task, answer));
const answerCommand = ({ store, genesisDigest }: StatementSender, task: string, answer: SignedAnswerBody): Command => {
  const statement: VaultAnswer = { task, vault: store.vault, answer };
  const signature = signStatement(store.keys.signSeed, 'vault.answer', genesisDigest, statement);
  return { type: 'vault.answer', statement, signature };
};

/** Sends the release statement (B3), and a wide task's evidence. Throws MastersUnavailable. */
export const sendReleaseStatement = (
  sender: StatementSender,
  unsigned: Omit<ReleaseStatement, 'journal'>,
  evidence: SignedSliceEvidence | undefined,
): Promise<SubmitResult> =>
  submitStatement(sender, (journal) => {
    const receipt: ReleaseStatement = { ...unsigned, journal };
    const signature = signStatement(sender.store.keys.signSeed, 'slice.release', sender.genesisDigest, receipt);
    return { type: 'slice.release', receipt, signature, ...(evidence && { evidence }) };
  });

/**
 * Builds the command that replaces a master's key, and the link that the outgoing masters certify.
 */
import type { Block } from '../../log/block.ts';
import { headOf } from '../../log/block.ts';
import { decideMessage, type Certificate } from '../../core/certificate.ts';
import type { Command } from '../../log/commands.ts';
import { hex } from '../../core/encoding/bytes.ts';
import { signStatement } from '../../core/statements.ts';
import { sign } from '../../core/keys.ts';
import type { State } from '../../log/state.ts';
import { signSeat, type SeatTerms } from '../../governance/seat.ts';
import { masterKey } from '../keys.ts';

/**
 * `key` is the number of the new durable key. `by` lists the approving masters, each with the
 * number of its key.
 */
export interface ReplacementOptions {
  readonly master: number;
  readonly key: number;
  readonly by?: readonly (readonly [master: number, key: number])[];
  readonly terms?: Partial<SeatTerms>;
  /** The number of the key that signs the seat. */
  readonly seatBy?: number;
}
export const replacementCommand = (
  genesis: string,
  { master, key, by = [[0, 0], [2, 2]], terms = {}, seatBy = key }: ReplacementOptions, // prettier-ignore
): Extract<Command, { type: 'master.replace' }> => {
  const statement = signSeat(masterKey(seatBy).seed, genesis, {
    generation: 1n,
    master,
    publicKey: masterKey(key).publicKey,
    tlsAuthority: 'the new authority',
    rewardAddress: `0x${'7'.repeat(64)}`,
    ...terms,
  });
  const approvals = by.map(([approver, number]) => ({
    master: approver,
    signature: signStatement(masterKey(number).seed, 'master.replace', genesis, statement),
  }));
  return { type: 'master.replace', statement, approvals };
};

export const withdrawalOf = (
  genesis: string,
  { statement }: Extract<Command, { type: 'master.replace' }>,
  by: readonly (readonly [master: number, key: number])[] = [[0, 0], [2, 2]], // prettier-ignore
): Extract<Command, { type: 'replacement.withdraw' }> => {
  const approvals = by.map(([master, number]) => ({
    master,
    signature: signStatement(masterKey(number).seed, 'replacement.withdraw', genesis, statement),
  }));
  return { type: 'replacement.withdraw', statement, approvals };
};

/** Certifies a block and its state. The two masters are given with the numbers of their keys. */
export const certificateOf = (
  block: Block,
  genesis: string,
  state: State,
  by: readonly (readonly [master: number, key: number])[],
): Certificate => {
  const head = headOf(block, genesis, hex(state.root()));
  return {
    head,
    votes: by.map(([master, key]) => ({ master, signature: sign(masterKey(key).seed, decideMessage(head)) })),
  };
};
export { replacementLink } from '../../rules/replay.ts';

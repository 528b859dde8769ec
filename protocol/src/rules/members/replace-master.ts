/**
 * Replaces a master (rules G5, P5, N8). Two masters approve a new durable key for one of the three
 * seats. The block that closes the epoch is the last of the committee's generation, and the next
 * committee certifies the following one. That last block's state names the new committee twice: in
 * the record `succession/<generation>` for programs, and in the leaf `committee/<generation>` for
 * the contracts. No later block of the old generation is valid, so this block's certificate is
 * enough to prove the handover (succession.ts).
 */
import type { Block } from '../../log/block.ts';
import type { CommandOf } from '../../log/commands.ts';
import { verifyStatement } from '../../core/statements.ts';
import type { Genesis } from '../../governance/genesis.ts';
import { committeeKey, encodeCommittee } from '../../economy/settlement-layout.ts';
import type { State } from '../../log/state.ts';
import { committeeOf } from '../../log/succession.ts';
import { approvalFault } from '../common/approvals.ts';
import { fault, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';

type Replace = CommandOf<'master.replace'>;

/** A current or former master's key, or a recovery key, can't become a new master's key. */
const isUsed = (genesis: Genesis, key: string): boolean => {
  const { keys, former = [] } = committeeOf(genesis);
  return [...keys, ...former.flatMap((f) => f.keys), ...genesis.recoveryKeys].includes(key);
};

/**
 * Applies `master.replace`, which takes effect at the end of the epoch. Only one can be pending.
 */
export const replaceMaster: Rule<'master.replace'> = (draft, command, ctx) =>
  approvalFault('master.replace', command, ctx) ?? stageSeat(draft, command.statement, ctx);

/** Checks a new master's seat, and stages it for the end of the epoch. */
export const stageSeat = (
  draft: Draft,
  { terms, signature }: Replace['statement'],
  ctx: RuleContext,
): Fault | undefined => {
  const next = committeeOf(ctx.genesis).generation + 1n;
  if (terms.generation !== next)
    return fault('Conflicts', `generation ${next} is next, the seat is for ${terms.generation}`);
  if (draft.get('succession', String(next))) return fault('TooLate', `generation ${next} is appointed`);
  const staged = draft.get('replacement');
  if (staged?.terms.generation === next)
    return staged.terms.publicKey === terms.publicKey && staged.terms.master === terms.master
      ? fault('AlreadyDecided', `master ${terms.master} is replaced at the end of the epoch`)
      : fault('Conflicts', `master ${staged.terms.master} is replaced at the end of the epoch; one at a time`);
  if (draft.get('withdrawn', terms.publicKey))
    return fault('Conflicts', 'that key was to take a seat, and was withdrawn; make another');
  if (isUsed(ctx.genesis, terms.publicKey))
    return fault('Conflicts', 'that key is, or was, a master’s or a recovery key; make another');
  if (!verifyStatement(terms.publicKey, 'master.seat', ctx.genesisDigest, terms, signature))
    return fault('SignatureInvalid', 'the new master did not sign for its seat');
  draft.put('replacement', '', { terms, signature });
  return undefined;
};

/**
 * Applies `replacement.withdraw`. It names the exact pending replacement, so its approvals can't
 * undo a later one.
 */
export const withdrawReplacement: Rule<'replacement.withdraw'> = (draft, command, ctx) => {
  const unapproved = approvalFault('replacement.withdraw', command, ctx);
  if (unapproved) return unapproved;
  const { master, publicKey } = command.statement.terms;
  if (draft.get('withdrawn', publicKey))
    return fault('AlreadyDecided', `the replacement of master ${master} by that key is withdrawn`);
  if (draft.get('replacement')?.signature !== command.statement.signature)
    return fault('Conflicts', 'no such replacement waits for the end of the epoch');
  draft.drop('replacement', '');
  draft.put('withdrawn', publicKey, { master });
  return undefined;
};

/**
 * Appoints the staged committee at the end of an epoch. A replacement is void if a recovery has
 * used its generation number.
 */
export const handOver = (draft: Draft, ctx: RuleContext): void => {
  const seat = draft.get('replacement');
  if (!seat) return;
  draft.drop('replacement', '');
  const { generation, keys } = committeeOf(ctx.genesis);
  const { generation: next, master, publicKey } = seat.terms;
  if (next !== generation + 1n) return;
  const after = keys.with(master, publicKey);
  draft.put('succession', String(next), { seat, keys: after, last: ctx.height });
  draft.putRaw(committeeKey(next), encodeCommittee({ generation: next, keys: after }));
};

/** Returns whether this state contains the handover that ends the generation. */
export const hasGenerationEnded = (state: Pick<State, 'get'>, generation: bigint): boolean =>
  state.get('succession', String(generation + 1n)) !== undefined;

/** Returns undefined if a block of this generation may follow the state. */
export const generationFault = (
  state: Pick<State, 'get'>,
  { generation }: Pick<Block, 'generation'>,
): Fault | undefined =>
  hasGenerationEnded(state, generation)
    ? fault('GenerationOver', `generation ${generation} has handed over; the next block is another’s`)
    : undefined;

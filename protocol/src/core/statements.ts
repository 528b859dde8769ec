/** Statements that masters, Vaults, enclaves and actors sign (rules A3, N5). */
import { encodeCanonical } from './encoding/canonical.ts';
import { fromHex, concat, utf8 } from './encoding/bytes.ts';
import { sign, verifySignature } from './keys.ts';

/**
 * A signature covers tag || canonical bytes. Each kind has its own tag, so no signature verifies
 * for two statements.
 */
export type StatementKind =
  | 'vault.register'
  | 'vault.remove'
  | 'vault.declare'
  | 'agent.appoint'
  | 'actor.amend'
  | 'submitter.key'
  | 'enterprise.chips'
  | 'actor.register'
  | 'enterprise.leave'
  | 'member.invite'
  | 'vault.answer'
  | 'vault.return'
  | 'vault.journal'
  | 'slice.release'
  | 'slice.evidence'
  | 'slice.masks'
  | 'slice.range-sum'
  | 'slice.rows'
  | 'set.report'
  | 'challenge.open'
  | 'review.replayed'
  | 'aggregate.evidence'
  | 'enclave.ready'
  | 'counter.admit'
  | 'home.vouch'
  | 'master.seat'
  | 'master.replace'
  | 'replacement.withdraw'
  | 'budget.replenish'
  | 'catalogue.change'
  | 'proposal.vote'
  | 'version.announce'
  | 'version.activate'
  | 'parse.evidence'
  | 'parse.batch'
  | 'vault.dividends'
  | 'vault.dividend-receipt'
  | 'task.terms';
export const statementBytes = (kind: StatementKind, genesis: string, statement: unknown): Uint8Array =>
  concat(utf8(`SCS::${kind}::v1`), fromHex(genesis), encodeCanonical(statement));
export const signStatement = (seed: string, kind: StatementKind, genesis: string, statement: unknown): string =>
  sign(seed, statementBytes(kind, genesis, statement));
export const verifyStatement = (
  publicKey: string,
  kind: StatementKind,
  genesis: string,
  statement: unknown,
  signature: string,
): boolean => verifySignature(publicKey, statementBytes(kind, genesis, statement), signature);

/**
 * Replays `counter.admit`, which exists only in old logs (rules N2, N7, N8). Masters once used an
 * attested trusted counter and registered each new one with this command. They refuse to propose or
 * vote for it, but the records that it wrote are part of the certified state, so a replay must
 * write them too.
 */
import { counterAttestationFault } from '../../attestation/legacy/counter.ts';
import { verifyStatement } from '../../core/statements.ts';
import { versionHas } from '../../core/protocol-version.ts';
import { fault, policyOf, type Rule } from '../common/context.ts';

/** The number of heights for which a master's previous counter stayed valid after an admission. */
export const COUNTER_WINDOW = 8;
/** A master's next admission had to wait until its previous one had taken effect. */
const ADMISSION_EVERY = BigInt(COUNTER_WINDOW) + 1n;

export const admitCounter: Rule<'counter.admit'> = (draft, { statement, signature }, ctx) => {
  const { master, key, sequence, height } = statement;
  const meta = draft.must('meta');
  const last = draft.get('counter', String(master));
  if (draft.get('counter', key)) return fault('AlreadyDecided', `this counter of master ${master} was admitted before`);
  if (sequence !== (last?.sequence ?? 0) + 1)
    return fault('Conflicts', `admission ${(last?.sequence ?? 0) + 1} of master ${master} is next`);
  if (last && ctx.height < last.height + ADMISSION_EVERY)
    return fault(
      'NotDue',
      `master ${master} had a counter admitted at height ${last.height}; the next may come ${ADMISSION_EVERY} heights later`,
    );
  if (height > meta.height) return fault('Conflicts', `height ${height} is not decided`);
  const durable = ctx.genesis.masters[master]?.publicKey ?? '';
  if (!verifyStatement(durable, 'counter.admit', ctx.genesisDigest, statement, signature))
    return fault('SignatureInvalid', `master ${master} did not sign for this counter`);
  const policy = policyOf(ctx, meta.policyVersion);
  const now = versionHas(meta.protocolVersion, 'moreHardware') ? { from: ctx.time, until: ctx.time } : undefined;
  const identity = { ...statement, genesis: ctx.genesisDigest };
  const bad = counterAttestationFault(statement.attestation, identity, ctx.genesis, policy, now);
  if (bad)
    return fault(
      'AttestationInvalid',
      `the attestation of the counter of ${bad.subject} does not hold: ${bad.problem}`,
    );
  for (const id of [String(master), key])
    draft.put('counter', id, { key, sequence, height: ctx.height, ...(last ? { before: last.key } : {}) });
  return undefined;
};

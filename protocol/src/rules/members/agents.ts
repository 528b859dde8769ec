/**
 * Applies `agent.appoint`, in which an enterprise names the key that its agent signs with (rules N3, C5;
 * docs/design/governance.md, "The agent's key"). The enterprise's own key controls its funds and can thus stay outside
 * the cluster. Appointments are numbered, and each permanently replaces the previous one.
 */
import { verifyStatement, type StatementKind } from '../../core/statements.ts';
import { fault, type Rule, type RuleContext } from '../common/context.ts';
import type { ReadableState } from '../common/draft.ts';

const MAX_REVOKED = 1000;
const revokedIndex = (enterprise: string): string => `revoked/${enterprise}`;

/** Lists the digests of the keys whose certificates an enterprise has revoked (rule N10). */
export const revokedTlsKeys = (state: ReadableState, enterprise: string): readonly string[] =>
  state.get('index', revokedIndex(enterprise)) ?? [];

export const appointAgent: Rule<'agent.appoint'> = (draft, { statement, signature }, ctx) => {
  const { enterprise, key, number, revoked } = statement;
  const actor = draft.get('actor', enterprise);
  if (!actor?.enterprise) return fault('ActorUnknown', `${enterprise} is no registered enterprise`);
  if (!verifyStatement(actor.publicKey, 'agent.appoint', ctx.genesisDigest, statement, signature))
    return fault('SignatureInvalid', `this appointment is not signed by the key of enterprise ${actor.name}`);
  const last = draft.get('agent', enterprise);
  const revokedBefore = revokedTlsKeys(draft, enterprise);
  const revokedAfter = [...new Set([...revokedBefore, ...(revoked ?? [])])];
  if (last?.key === key && last.number === number && revokedAfter.length === revokedBefore.length)
    return fault('AlreadyDecided', `appointment ${number} of ${actor.name} is decided`);
  const next = (last?.number ?? 0) + 1;
  if (number !== next) return fault('Conflicts', `appointment ${next} of ${actor.name} is next, not ${number}`);
  if (revokedAfter.length > MAX_REVOKED)
    return fault('Conflicts', `an enterprise can revoke ${MAX_REVOKED} certificates`);
  draft.put('agent', enterprise, { key, number });
  if (revoked) draft.put('index', revokedIndex(enterprise), revokedAfter);
  return undefined;
};

interface EnterpriseStatement {
  readonly kind: StatementKind;
  readonly statement: unknown;
  readonly signature: string;
}
/**
 * Accepts the enterprise's own key as well as its agent's, since it could appoint itself at any
 * time.
 */
export const isSignedByEnterprise = (
  state: ReadableState,
  enterprise: string,
  { kind, statement, signature }: EnterpriseStatement,
  ctx: RuleContext,
): boolean =>
  [state.get('agent', enterprise)?.key, state.must('actor', enterprise).publicKey].some(
    (key) => key !== undefined && verifyStatement(key, kind, ctx.genesisDigest, statement, signature),
  );

/**
 * Upgrades the protocol's version (rules X4, G5). Each master announces the newest version that its
 * build supports, and two masters approve the next one with their durable keys. It becomes active
 * at the end of an epoch, once all three have announced it. Until then, old and new builds run side
 * by side. A build that does not support the active version accepts no further block.
 */
import { MASTERS } from '../../core/certificate.ts';
import { verifyStatement } from '../../core/statements.ts';
import { NEWEST_PROTOCOL } from '../../core/protocol-version.ts';
import { approvalFault } from './approvals.ts';
import { fault, type Fault, type Rule, type RuleContext } from './context.ts';
import type { Draft, ReadableState } from './draft.ts';

/** Returns undefined if this build supports the active version. */
export const versionFault = (
  state: ReadableState,
  { newest = NEWEST_PROTOCOL }: Pick<RuleContext, 'newest'>,
): Fault | undefined => {
  const { protocolVersion } = state.must('meta');
  return protocolVersion <= newest
    ? undefined
    : fault(
        'ProtocolVersionUnknown',
        `version ${protocolVersion} of the protocol is active, and this build carries them up to ${newest}`,
      );
};

/**
 * Applies `version.announce`. A lower version than the last means that the master was downgraded.
 */
export const announceVersion: Rule<'version.announce'> = (draft, { statement, signature }, ctx) => {
  const { master, newest, sequence } = statement;
  const last = draft.get('version', String(master));
  if (last?.newest === newest) return fault('AlreadyDecided', `master ${master} has announced version ${newest}`);
  if (sequence !== (last?.sequence ?? 0) + 1)
    return fault('Conflicts', `announcement ${(last?.sequence ?? 0) + 1} of master ${master} is next`);
  const key = ctx.genesis.masters[master]?.publicKey ?? '';
  if (!verifyStatement(key, 'version.announce', ctx.genesisDigest, statement, signature))
    return fault('SignatureInvalid', `master ${master} did not sign this announcement`);
  draft.put('version', String(master), { newest, sequence });
  return undefined;
};

/** Lists the masters that have not announced support for the version. */
const mastersLacking = (state: ReadableState, version: number): readonly number[] =>
  Array.from({ length: MASTERS }, (_, master) => master).filter(
    (master) => (state.get('version', String(master))?.newest ?? 0) < version,
  );

/** Applies `version.activate`. Versions can't be skipped. */
export const activateVersion: Rule<'version.activate'> = (draft, command, ctx) =>
  approvalFault('version.activate', command, ctx) ?? stageVersion(draft, command.statement.version);

/** Schedules the next version for the end of the epoch, if all masters have announced it. */
export const stageVersion = (draft: Draft, version: number): Fault | undefined => {
  const present = draft.must('meta').protocolVersion;
  const staged = draft.get('upgrade')?.version;
  if (version <= present || version === staged) return fault('AlreadyDecided', `version ${version} is decided`);
  if (version !== present + 1) return fault('Conflicts', `version ${present + 1} is next`);
  const missing = mastersLacking(draft, version);
  if (missing.length > 0)
    return fault('NotAgreed', `master ${missing.join(' and ')} has not announced version ${version}`);
  draft.put('upgrade', '', { version });
  return undefined;
};

/**
 * Activates the staged version at the end of an epoch. If a master was downgraded meanwhile, the
 * upgrade waits another epoch.
 */
export const adoptVersion = (draft: Draft): void => {
  const staged = draft.get('upgrade')?.version;
  if (staged === undefined || mastersLacking(draft, staged).length > 0) return;
  draft.drop('upgrade', '');
  draft.put('meta', '', { ...draft.must('meta'), protocolVersion: staged });
};

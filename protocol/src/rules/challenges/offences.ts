/**
 * Penalties that need no review (rules G3, A5, B6). The proof is a statement that is signed by the
 * registered key and contradicts the log. Anyone can submit it, each master checks it, and the
 * penalty becomes the leaf `slash/<n>`. There are two kinds:
 *
 * - release: a Vault signed a second release statement for one slice, with other evidence or
 *   output.
 * - aggregate: the aggregator's enclave signed other inputs than the Vaults released, or another
 *   sum.
 *
 * A master's equivocation needs no leaf, because its two votes go straight to the chain (rule G4).
 *
 * In the code, `receipt` is a release statement, and `envelope` is the digest that identifies a
 * task's run. The survivors are the Vaults whose outputs enter the sum.
 */
import type { Command, CommandOf, OffenceProof } from '../../log/commands.ts';
import { encodeCanonical, isCanonicallyEqual } from '../../core/encoding/canonical.ts';
import { digest } from '../../core/encoding/hash.ts';
import { versionHas } from '../../core/protocol-version.ts';
import { verifyStatement } from '../../core/statements.ts';
import { encodeSlash, penaltyOf, type Slash } from '../../economy/staking.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { fault, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import type { Draft, ReadableState } from '../common/draft.ts';
import { decideLeaf } from '../settlement/chain-leaves.ts';
import { addPoints } from '../../task/masked-sums/curve.ts';
import { approvePenalty, beginChallenge, moveChallenge } from './lifecycle.ts';

type OffenceReportCommand = CommandOf<'offence.report'>;
/** The challenger's address when there is none, so that nobody gets a share of the penalty. */
const NOBODY = `0x${'0'.repeat(64)}`;

interface ProvenOffence {
  readonly offender: string;
  /** Identifies the case. Each case is penalized once. */
  readonly name: string;
}
const unproven = (why: string): Fault => fault('EvidenceInvalid', `this proves no offence: ${why}`);

const contradictingRelease = (
  task: TaskRecord,
  { receipt, signature }: Extract<OffenceProof, { kind: 'release' }>,
  { genesisDigest }: RuleContext,
): ProvenOffence | Fault => {
  const part = task.parts.find(({ vault }) => vault === receipt.vault);
  if (!part?.release) return unproven('no release of that Vault is decided');
  if (receipt.envelope !== task.envelope) return unproven('it is for another envelope');
  if (receipt.evidence === part.release.evidence && receipt.outputCommitment === part.release.outputCommitment)
    return unproven('it is the decided release');
  if (!verifyStatement(part.key, 'slice.release', genesisDigest, receipt, signature))
    return unproven(`${part.vault} did not sign it`);
  return { offender: part.enterprise, name: `${task.uid}/release/${part.vault}` };
};

const contradictingAggregate = (
  task: TaskRecord,
  { aggregate: { evidence, signature } }: Extract<OffenceProof, { kind: 'aggregate' }>,
  { genesisDigest }: RuleContext,
): ProvenOffence | Fault => {
  const { aggregatorEnclave: enclave, survivors } = task;
  if (!enclave || !survivors || evidence.signKey !== enclave.signKey)
    return unproven('its enclave was not decided to aggregate');
  if (evidence.envelope !== task.envelope) return unproven('it is for another envelope');
  // A survivor whose fault ended the task counts too, because the enclave may have signed earlier.
  const released = task.parts.flatMap(({ vault, release }) =>
    release && survivors.includes(vault) ? [{ vault, outputCommitment: release.outputCommitment }] : [],
  );
  // In a masked task, commitments are curve points, and the outputs' must add up to the sum's.
  const addsUp =
    !task.masked ||
    !evidence.sum ||
    evidence.sum.commitment === addPoints(released.map(({ outputCommitment }) => outputCommitment));
  if (addsUp && isCanonicallyEqual(evidence.inputs, released)) return unproven('its inputs are the released outputs');
  if (!verifyStatement(enclave.signKey, 'aggregate.evidence', genesisDigest, evidence, signature))
    return unproven('its enclave did not sign it');
  return { offender: enclave.subject, name: `${task.uid}/aggregate/${enclave.signKey}` };
};

export interface DecidedPenalty {
  /** The number of the leaf `slash/<n>`. */
  readonly number: bigint;
  readonly text: string;
}

/** As in `scs::staking`. */
const ABSENCE_MS = 90 * 86_400_000;

/** Returns how many of an account's offences still raise its next penalty. */
const offencesThatCount = (state: ReadableState, account: string, time: number): number => {
  const { offences = 0, absences = [] } = state.get('conduct', account) ?? {};
  return offences - absences.filter((at) => at + ABSENCE_MS <= time).length;
};

/** The genesis' version decides, because a group that moved on by vote keeps its contracts. */
const recordOffence = (
  draft: Draft,
  { offender, offence }: Pick<Slash, 'offender' | 'offence'>,
  ctx: RuleContext,
): void => {
  const known = draft.get('conduct', offender);
  const expires = offence === 'liveness' && versionHas(ctx.genesis.protocolVersion, 'absencesExpire');
  draft.put('conduct', offender, {
    ...known,
    offences: (known?.offences ?? 0) + 1,
    ...(expires && { absences: [...(known?.absences ?? []), ctx.time] }),
  });
};

/**
 * Decides a penalty as the next leaf `slash/<n>`. Repeated offences escalate as on the chain
 * (`penaltyOf`). The last grade ends the membership, so the enterprise serves no further task.
 */
export const penalize = (draft: Draft, slash: Omit<Slash, 'number' | 'role'>, ctx: RuleContext): DecidedPenalty => {
  const { offender, offence } = slash;
  const number = decideLeaf(draft, 'slash', draft.must('meta').epoch, (n) =>
    encodeSlash({ ...slash, number: n, role: 'enterprise' }),
  );
  const earlier = offencesThatCount(draft, offender, ctx.time);
  recordOffence(draft, slash, ctx);
  const actor = draft.get('actor', offender);
  // The penalty on a stake of 100 is the percentage.
  const { amount: percent, expelled } = penaltyOf(100n, offence, earlier);
  if (actor && expelled) draft.put('actor', offender, { ...actor, state: 'suspended' });
  return {
    number,
    text: `Enterprise ${actor?.name ?? offender} loses ${percent}% of its stake${expelled ? ' and its membership' : ''}.`,
  };
};

const FAILED_CHECK = { reason: 'EvidenceInvalid', message: "Evidence failed the masters' check." };
const CHECKING = { reason: 'CheckingProof', message: 'Each master checks the signed statement.' };

/**
 * Records the masters' own challenge, which has no bond (rule T3). The evidence was refused, so the
 * task continues.
 */
const challengeByMasters = (
  draft: Draft,
  { uid, namespace, name }: TaskRecord,
  proof: OffenceProof,
  { number, text }: DecidedPenalty,
  ctx: RuleContext,
): void => {
  const doubted =
    proof.kind === 'release'
      ? ({
          target: 'slice',
          vault: proof.receipt.vault,
          reason: 'The Vault signed two outputs for one slice.',
        } as const)
      : ({ target: 'aggregation', reason: 'The aggregator signed other parts than the Vaults released.' } as const);
  const challenge = { namespace, name: `offence-${number}`, spec: { task: name, taskUid: uid, ...doubted } };
  const id = beginChallenge(draft, challenge, { state: 'opened', ...FAILED_CHECK }, ctx);
  moveChallenge(draft, id, { state: 'reviewing', ...CHECKING }, ctx);
  moveChallenge(draft, id, { state: 'confirmed', reason: 'EvidenceContradicts', message: doubted.reason }, ctx);
  approvePenalty(draft, id, number, text, ctx);
};

/**
 * Applies `offence.report`. Each case gets one `invalid_evidence` penalty, however often it is
 * reported.
 */
export const reportOffence: Rule<'offence.report'> = (draft, { proof }, ctx) => {
  const uid = proof.kind === 'release' ? proof.receipt.task : proof.task;
  const task = draft.get('task', uid);
  if (!task) return fault('TaskUnknown', `there is no task ${uid}`);
  const proven =
    proof.kind === 'release' ? contradictingRelease(task, proof, ctx) : contradictingAggregate(task, proof, ctx);
  if ('code' in proven) return proven;
  const { offender, name } = proven;
  if (draft.get('offence', name)) return fault('AlreadyDecided', `the penalty for ${name} is decided`);
  const penalty = penalize(
    draft,
    {
      offender,
      offence: 'invalid_evidence',
      case: digest('offence', encodeCanonical(proof)),
      challenger: NOBODY,
      share: 0n,
    },
    ctx,
  );
  draft.put('offence', name, { offender, number: penalty.number });
  challengeByMasters(draft, task, proof, penalty, ctx);
  return undefined;
};

/** Returns the offence report that a refused command may justify. `reportOffence` checks it. */
export const offenceReportFor = (command: Command): OffenceReportCommand | undefined => {
  if (command.type === 'slice.release')
    return {
      type: 'offence.report',
      proof: { kind: 'release', receipt: command.receipt, signature: command.signature },
    };
  if (command.type === 'aggregate.evidence')
    return { type: 'offence.report', proof: { kind: 'aggregate', task: command.task, aggregate: command.aggregate } };
  return undefined;
};

/**
 * parse.batch (rules T1, K1, K4; docs/design/imports.md, "Receipts"): the masters verify the evidence of many parse
 * tasks at once, count them against the Vault's quota, and score those that claim a reward. Nobody pays.
 *
 * In a parse task, an enclave reads one receipt. Its claim for a reward carries a mark, which is a
 * digest by which the masters recognise a receipt that is handed in twice.
 */
import { STRICT, attestationFault } from '../../attestation/verify-attestation.ts';
import type { CommandOf } from '../../log/commands.ts';
import { economyOf, type Economy } from '../../economy/parameters.ts';
import { fromUtf8, utf8 } from '../../core/encoding/bytes.ts';
import { digest } from '../../core/encoding/hash.ts';
import { verifyStatement } from '../../core/statements.ts';
import {
  dayOf,
  PARSE_BATCH_LIMITS,
  parseQuota,
  readerIdentity,
  readersOfBatch,
  RECEIPT_DOMAIN,
  REWARDED_DAYS,
  tasksOfBatch,
  type ParseRecord,
  type QualityClaim,
  type ReaderTasks,
} from '../../task/parse.ts';
import { usages } from '../../governance/policy.ts';
import { MAX_SCORE, recordScore } from '../../economy/quality.ts';
import { isActiveEnterprise } from '../members/active-enterprise.ts';
import { fault, policyInForce, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import { addPoints } from '../settlement/dividend-pots.ts';
import type { Draft } from '../common/draft.ts';
import { enterpriseOf } from '../common/members.ts';

type Batch = CommandOf<'parse.batch'>;
type Judgement = Omit<ParseRecord['last'][number], 'task'>;

const DAY_MS = 86_400_000;
/** The hex digits of a mark that select its list. */
const PREFIX_LENGTH = 4;
/** The maximum difference, in days, between a claim's day and the log's. */
const CLAIM_DAYS = 2;
/**
 * After this many days, no second claim of the same receipt can arrive, whichever days they name.
 */
const REMEMBERED_DAYS = REWARDED_DAYS + 1 + 2 * CLAIM_DAYS;

/**
 * Derives an enterprise's own version of a receipt's mark, by which duplicates are found. Two
 * enterprises never share a mark, so no verdict tells one of them what the other holds.
 */
const markWithin = (enterprise: string, mark: string): string =>
  digest('enterprise-mark', utf8(enterprise), utf8(mark)).slice(0, mark.length);

/** Matches an entry of an encoded list of marks, and captures its day. */
const MARK_ENTRY = /"[0-9a-f]{28}(\d+)"/g;

/**
 * Remembers a mark, and returns whether it is new. Marks are stored in 65,536 lists by prefix, each
 * as its suffix followed by its day, the oldest first. A list drops its expired marks when it gets
 * a new one. It is edited as JSON text, because decoding it would take most of a batch's time.
 */
const rememberIfNew = (draft: Draft, mark: string, today: number): boolean => {
  const key = `index/marks/${mark.slice(0, PREFIX_LENGTH)}`;
  const suffix = mark.slice(PREFIX_LENGTH);
  const list = fromUtf8(draft.state.map.get(key) ?? new Uint8Array());
  const oldestKept = list.matchAll(MARK_ENTRY).find(([, day]) => today - Number(day) <= REMEMBERED_DAYS);
  const kept = oldestKept ? `${list.slice(oldestKept.index, -1)},` : '';
  if (kept.includes(`"${suffix}`)) return false;
  draft.putRaw(key, utf8(`[${kept}"${suffix}${today}"]`));
  return true;
};

/** Whether a task has asked this Vault for receipts, in this epoch or the one before. */
const isInDemand = (draft: Draft, vault: string, epoch: number): boolean =>
  usages.some((usage) => {
    const odometer = draft.get('odometer', `${vault}/${usage}/${RECEIPT_DOMAIN}`);
    return odometer !== undefined && odometer.epoch >= epoch - 1 && odometer.spent > 0n;
  });

const senderFault = (draft: Draft, { statement, signature }: Batch, ctx: RuleContext): Fault | undefined => {
  const { vault } = statement;
  const record = draft.get('vault', vault);
  if (!record || record.removedAt !== undefined) return fault('VaultUnknown', `there is no Vault ${vault}`);
  if (!verifyStatement(record.publicKey, 'parse.batch', ctx.genesisDigest, statement, signature))
    return fault('SignatureInvalid', `the batch is not signed by ${vault}`);
  if (!isActiveEnterprise(draft, record.enterprise, policyInForce(ctx)))
    return fault('EnterpriseNotActive', `the enterprise of ${vault} is not active`);
  const offers = record.domains.some(({ name, classes }) => name === RECEIPT_DOMAIN && classes.includes('parse'));
  return offers ? undefined : fault('OfferInvalid', `${vault} does not offer class parse for ${RECEIPT_DOMAIN}`);
};

const evidenceFault = (vault: string, { enclave, tasks }: ReaderTasks, ctx: RuleContext): Fault | undefined => {
  const period = { from: ctx.time - CLAIM_DAYS * DAY_MS, until: ctx.time };
  const identity = readerIdentity(enclave, vault, ctx.genesisDigest);
  const member = enterpriseOf(ctx.state, vault);
  const bad = attestationFault(enclave.attestation, identity, ctx.genesis, policyInForce(ctx), period, member, STRICT);
  if (bad) return fault(bad.code, bad.problem);
  const forged = tasks.find(
    ({ signature, ...evidence }) =>
      !verifyStatement(enclave.signKey, 'parse.evidence', ctx.genesisDigest, evidence, signature),
  );
  return (
    forged && fault('EvidenceInvalid', `the evidence of task ${forged.task} is not signed by the reader's enclave`)
  );
};

/** The values that are the same for all claims of a batch. */
interface Scoring {
  readonly digestKey: string | undefined;
  readonly quality: Economy['quality'];
  readonly today: number;
  readonly demand: number;
  readonly enterprise: string;
}

const scoringFor = (draft: Draft, vault: string, ctx: RuleContext): Scoring => {
  const policy = policyInForce(ctx);
  return {
    digestKey: policy.parse?.digestKey,
    quality: economyOf(policy).quality,
    today: dayOf(ctx.time),
    demand: isInDemand(draft, vault, draft.must('meta').epoch) ? MAX_SCORE : 0,
    enterprise: draft.must('vault', vault).enterprise,
  };
};

/** Scores a claim, and remembers its mark. */
const judgeClaim = (draft: Draft, claim: QualityClaim | undefined, scoring: Scoring): Judgement => {
  const { digestKey, quality, today, demand, enterprise } = scoring;
  if (!claim) return { verdict: 'Unclaimed', score: 0 };
  if (claim.key !== digestKey || Math.abs(claim.day - today) > CLAIM_DAYS) return { verdict: 'Lapsed', score: 0 };
  const score = recordScore({ ...claim, nonDuplication: MAX_SCORE, demand }, quality.weights);
  const isNew = rememberIfNew(draft, markWithin(enterprise, claim.mark), today);
  return { verdict: isNew ? 'Scored' : 'Duplicate', score };
};

const awardPoints = (draft: Draft, vault: string, judgements: readonly Judgement[], { quality }: Scoring): void => {
  if (!judgements.some(({ score }) => score > 0)) return;
  let points = 0n;
  for (const { verdict, score } of judgements) if (verdict === 'Scored') points += BigInt(score);
  // A batch of only duplicates gets one point, so that the Vault has a pot and its subjects see the
  // usual steps.
  addPoints(draft, vault, points > 0n ? points : 1n, quality);
};

export const takeParseBatch: Rule<'parse.batch'> = (draft, command, ctx) => {
  const senderRefusal = senderFault(draft, command, ctx);
  if (senderRefusal) return senderRefusal;
  const { vault, number } = command.statement;
  const readers = readersOfBatch(command.statement);
  const tasks = tasksOfBatch(command.statement);
  const { epoch } = draft.must('meta');
  const limits = PARSE_BATCH_LIMITS;
  if (tasks.length > limits.tasks || readers.length > limits.readers)
    return fault(
      'Conflicts',
      `a batch has at most ${limits.tasks} tasks, and its limit of readers is ${limits.readers}`,
    );
  const before = draft.get('parse', vault);
  const policy = policyInForce(ctx);
  const next = (before?.batches ?? 0) + 1;
  if (number !== next)
    return fault(number < next ? 'AlreadyDecided' : 'Conflicts', `batch ${next} of ${vault} is next, not ${number}`);
  const tasksInEpoch = (before?.epoch === epoch ? before.tasksInEpoch : 0) + tasks.length;
  if (tasksInEpoch > parseQuota(policy))
    return fault('NotDue', `${vault} has ${parseQuota(policy)} parse tasks in an epoch`);
  for (const reader of readers) {
    const forged = evidenceFault(vault, reader, ctx);
    if (forged) return forged;
  }

  const scoring = scoringFor(draft, vault, ctx);
  const judgements = tasks.map(({ task, claim }) => ({ task, ...judgeClaim(draft, claim, scoring) }));
  draft.put('parse', vault, { batches: number, epoch, tasksInEpoch, height: ctx.height, last: judgements });
  awardPoints(draft, vault, judgements, scoring);
  return undefined;
};

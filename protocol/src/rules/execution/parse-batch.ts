/**
 * parse.batch (rules T1, K1, K4; ADR 0043): the masters verify the evidence of many parse tasks at
 * once, count them against the Vault's quota, and score those that claim a reward. Nobody pays.
 */
import { attestationFault } from '../../attestation/verify-attestation.ts';
import type { CommandOf } from '../../log/commands.ts';
import { economyOf } from '../../economy/parameters.ts';
import { utf8 } from '../../core/encoding/bytes.ts';
import { digest } from '../../core/encoding/hash.ts';
import { verifyStatement } from '../../core/statements.ts';
import {
  dayOf,
  parseQuota,
  readerIdentity,
  RECEIPT_DOMAIN,
  REWARDED_DAYS,
  type ParseRecord,
  type QualityClaim,
} from '../../task/parse.ts';
import { usages } from '../../governance/policy.ts';
import { MAX_SCORE, recordScore } from '../../economy/quality.ts';
import { isActiveEnterprise } from '../members/active-enterprise.ts';
import { fault, policyInForce, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import { addPoints } from '../settlement/dividend-pots.ts';
import type { Draft } from '../common/draft.ts';
import { enterpriseOf } from '../common/members.ts';
import { has, featureInactiveFault } from '../common/versions.ts';

type Batch = CommandOf<'parse.batch'>;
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

/**
 * Remembers a mark, and returns whether it is new. Marks are stored in 65,536 lists by prefix, each
 * as its suffix followed by its day. A list drops its expired marks when it gets a new one.
 */
const isFirstSight = (draft: Draft, mark: string, today: number): boolean => {
  const name = `marks/${mark.slice(0, 4)}`;
  const suffix = mark.slice(4);
  const known = (draft.get('index', name) ?? []).filter(
    (entry) => today - Number(entry.slice(suffix.length)) <= REMEMBERED_DAYS,
  );
  if (known.some((entry) => entry.startsWith(suffix))) return false;
  draft.put('index', name, [...known, `${suffix}${today}`]);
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

const evidenceFault = ({ vault, enclave, tasks }: Batch['statement'], ctx: RuleContext): Fault | undefined => {
  const period = { from: ctx.time - CLAIM_DAYS * 86_400_000, until: ctx.time };
  const identity = readerIdentity(enclave, vault, ctx.genesisDigest);
  const member = enterpriseOf(ctx.state, vault);
  const { protocolVersion } = ctx.state.must('meta');
  const bad = attestationFault(
    enclave.attestation,
    identity,
    ctx.genesis,
    policyInForce(ctx),
    period,
    member,
    protocolVersion,
  );
  if (bad) return fault(bad.code, bad.problem);
  const forged = tasks.find(
    ({ signature, ...evidence }) =>
      !verifyStatement(enclave.signKey, 'parse.evidence', ctx.genesisDigest, evidence, signature),
  );
  return (
    forged && fault('EvidenceInvalid', `the evidence of task ${forged.task} is not signed by the reader's enclave`)
  );
};

export const takeParseBatch: Rule<'parse.batch'> = (draft, command, ctx) => {
  if (!has(draft, 'allTaskClasses')) return featureInactiveFault('parse.batch', 'allTaskClasses');
  const senderRefusal = senderFault(draft, command, ctx);
  if (senderRefusal) return senderRefusal;
  const { vault, number, tasks } = command.statement;
  const before = draft.get('parse', vault);
  const { epoch } = draft.must('meta');
  const policy = policyInForce(ctx);
  const next = (before?.batches ?? 0) + 1;
  if (number !== next)
    return fault(number < next ? 'AlreadyDecided' : 'Conflicts', `batch ${next} of ${vault} is next, not ${number}`);
  const tasksInEpoch = (before?.epoch === epoch ? before.tasksInEpoch : 0) + tasks.length;
  if (tasksInEpoch > parseQuota(policy))
    return fault('NotDue', `${vault} has ${parseQuota(policy)} parse tasks in an epoch`);
  const forged = evidenceFault(command.statement, ctx);
  if (forged) return forged;

  const { quality } = economyOf(policy);
  const today = dayOf(ctx.time);
  const demand = isInDemand(draft, vault, epoch) ? MAX_SCORE : 0;
  const isPerEnterprise = has(draft, 'duplicatesPerEnterprise');
  const { enterprise } = draft.must('vault', vault);
  const judge = (claim: QualityClaim | undefined): Omit<ParseRecord['last'][number], 'task'> => {
    if (!claim) return { verdict: 'Unclaimed', score: 0 };
    if (claim.key !== policy.parse?.digestKey || Math.abs(claim.day - today) > CLAIM_DAYS)
      return { verdict: 'Lapsed', score: 0 };
    const score = recordScore({ ...claim, nonDuplication: MAX_SCORE, demand }, quality.weights);
    if (isFirstSight(draft, isPerEnterprise ? markWithin(enterprise, claim.mark) : claim.mark, today))
      return { verdict: 'Scored', score };
    return { verdict: 'Duplicate', score: isPerEnterprise ? score : 0 };
  };
  const verdicts = tasks.map(({ task, claim }) => ({ task, ...judge(claim) }));
  draft.put('parse', vault, { batches: number, epoch, tasksInEpoch, height: ctx.height, last: verdicts });
  const points = verdicts.reduce((sum, { verdict, score }) => sum + (verdict === 'Scored' ? BigInt(score) : 0n), 0n);
  // A batch of only duplicates gets one point, so that the Vault has a pot and its subjects see the
  // usual steps.
  if (verdicts.some(({ score }) => score > 0)) addPoints(draft, vault, points > 0n ? points : 1n, quality);
  return undefined;
};

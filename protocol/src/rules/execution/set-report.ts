/**
 * Applies `set.report`, in which the aggregator closes a mask set or names the members that failed
 * (rules M3, M4, K10). Masters can't read what members sent, so a report rests on the aggregator's
 * attestation alone. A named Vault therefore loses its pay for the task, but no stake.
 *
 * A mask set is the group of slices whose random masks cancel in the sum (`mask-set.ts`). A report
 * has one of three findings:
 *
 * - complete: All masked outputs have arrived, so the set closes.
 * - uneven: The masks do not cancel. The next set is `itemized`: its members commit to each
 *   pairwise mask, which shows who disagrees.
 * - drop: The named members failed. `fixSurvivors` forms a new set from the others.
 */
import { verifyStatement } from '../../core/statements.ts';
import type { VaultPart } from '../../task/task-record.ts';
import type { DropCode, MaskSet, SetReport } from '../../task/masked-sums/statements.ts';
import { isIn, type DispatchedTask } from '../../task/task-stages.ts';
import { fault, policyOf, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { endTask } from './ending.ts';
import { saveTask } from '../common/lifecycle.ts';
import { canSpare, maskingMs, otherSetFault, withNewSet } from './mask-set.ts';
import { listedFor } from '../resolution/width.ts';
import { fixSurvivors } from './release.ts';

type Finding = SetReport['finding'];
type Drop = Extract<Finding, { kind: 'drop' }>;

const dropDescriptions: Readonly<Record<DropCode, string>> = {
  OutputMissing: 'sent the aggregator no masked output in time',
  OutputMisfit: 'sent the aggregator something else than was released',
  MasksDisputed: 'disagreed with another slice about the mask between them',
};

const dropFault = (task: DispatchedTask, set: MaskSet, { code, vaults }: Drop, ctx: RuleContext): Fault | undefined => {
  if (set.members.filter(({ vault }) => vaults.includes(vault)).length !== vaults.length)
    return fault('EvidenceInvalid', 'the report names a Vault twice, or one that is not in the set');
  if (code !== 'OutputMissing') return undefined;
  // If the task needs this slice, it waits for the slice to restart.
  if (!canSpare(task, vaults.length))
    return fault('Conflicts', `task ${task.uid} can't go on without ${vaults.join(', ')}`);
  const due = set.since + maskingMs(policyOf(ctx, task.policyVersion));
  return ctx.time < due ? fault('NotDue', `the slices of task ${task.uid} have until ${due}`) : undefined;
};

const findingFault = (task: DispatchedTask, set: MaskSet, finding: Finding, ctx: RuleContext): Fault | undefined => {
  if (finding.kind === 'drop') return dropFault(task, set, finding, ctx);
  const isNew = finding.kind === 'complete' ? set.stage === 'open' : !set.itemized;
  return isNew
    ? undefined
    : fault('AlreadyDecided', `the report changes nothing of set ${set.number} of task ${task.uid}`);
};

/**
 * Goes on without the named Vaults, or ends the task if it can't spare them. Their parts keep their
 * release statements, because their budget stays spent.
 */
const drop = (draft: Draft, task: DispatchedTask, { code, vaults }: Drop, ctx: RuleContext): void => {
  const refusal = {
    code,
    message: `Its slice ${dropDescriptions[code]}. The Vault is not in the sum, and is not paid.`,
  };
  const parts = task.parts.map((part): VaultPart =>
    vaults.includes(part.vault) ? { ...part, state: 'late', refusal } : part,
  );
  if (canSpare(task, vaults.length)) return saveTask(draft, fixSurvivors(draft, { ...task, parts }, ctx));
  const problem = `${listedFor(task, vaults)} ${dropDescriptions[code]}, and no sum may be made without it`;
  return endTask(draft, { ...task, parts }, 'rejected', { code: 'EvidenceInvalid', problem }, ctx);
};

export const reportOnSet: Rule<'set.report'> = (draft, { statement, signature }, ctx) => {
  const task = draft.get('task', statement.task);
  if (!task) return fault('TaskUnknown', `there is no task ${statement.task}`);
  const { maskSet: set, aggregatorEnclave: enclave } = task;
  if (set?.number !== statement.set) return otherSetFault(task, statement.set);
  if (!isIn(task, 'dispatched')) return fault('TooLate', `task ${task.uid} is ${task.state}`);
  if (!enclave || !verifyStatement(enclave.signKey, 'set.report', ctx.genesisDigest, statement, signature))
    return fault('NotTheAggregator', `the report is not signed by the enclave that aggregates task ${task.uid}`);
  const { finding } = statement;
  const invalid = findingFault(task, set, finding, ctx);
  if (invalid) return invalid;
  if (finding.kind === 'complete') saveTask(draft, { ...task, maskSet: { ...set, stage: 'closed' } });
  else if (finding.kind === 'uneven')
    saveTask(draft, withNewSet({ ...task, maskSet: { ...set, itemized: true } }, ctx));
  else drop(draft, task, finding, ctx);
  return undefined;
};

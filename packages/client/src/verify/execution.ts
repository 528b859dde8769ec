/**
 * Checks of the execution: release statements, slices, aggregator and sealed result (rules B3,
 * A1-A5, M2, M4, M5, S5). A slice is the run of the plan on one Vault's data, and the aggregator
 * combines the slices' outputs. Each check states a claim, and its function returns a problem, or
 * undefined if the claim holds.
 */
import { isCanonicallyEqual, verifyStatement, versionHas } from '@scs/protocol/core';
import { sideOf, type Policy } from '@scs/protocol/governance';
import {
  cellLabels,
  cellsPerSubjectOf,
  isReport,
  measuresOf,
  minShownCount,
  noiseSharesOf,
  outputLength,
  shownReportNumbers,
  vectorOf,
  type Plan,
} from '@scs/protocol/plan';
import { blobDigest, type TaskRecord, type TaskResult } from '@scs/protocol/task';
import {
  aggregateFault,
  policyOf,
  rankingOf,
  releaseStatementOf,
  sliceFault,
  taskEvidenceDigest,
} from '@scs/protocol/rules';
import { economyOf } from '@scs/protocol/economy';
import { check, skipCheck, type ProofCheck } from './check.ts';
import { differenceProblem, firstProblem, mismatchProblem, partOf, type VerifyContext } from './context.ts';

/**
 * The enterprises that could have aggregated. The bundle doesn't say who was a member at the time,
 * or what each had staked. If either can change, the certificate vouches for the list, and only its
 * order is recomputed.
 */
const candidates = (
  { envelope, genesis }: Pick<VerifyContext, 'envelope' | 'genesis'>,
  policy: Policy,
): readonly string[] => {
  const { protocolVersion, aggregators } = envelope();
  if (versionHas(protocolVersion, 'membership')) return aggregators;
  const founders = genesis.actors
    .filter((a) => a.state === 'active' && a.enterprise?.contributesCompute)
    .map((a) => a.address);
  return economyOf(policy).stakes.enterprise === 0n
    ? founders
    : founders.filter((address) => aggregators.includes(address));
};

export const releaseStatementCheck = ({ record, digest, envelope }: VerifyContext, vault: string): ProofCheck =>
  check(
    `receipt ${vault}`,
    'signature',
    `${vault} charged its subjects' budgets and released this output, before any byte left`,
    () => {
      const part = partOf(record(), vault);
      const stated = releaseStatementOf(record(), part);
      if (!stated || !part.release) return 'there is no receipt';
      const asked = envelope().vaults.find((v) => v.vault === vault);
      if (asked?.key !== part.key) return "the key is not the envelope's";
      if (stated.committedMicroRho > asked.reservedMicroRho) return 'it charged more than it had reserved';
      return verifyStatement(part.key, 'slice.release', digest, stated, part.release.signature)
        ? undefined
        : 'the signature does not fit';
    },
  );

const isJoin = ({ evidence }: VerifyContext['bundle']): boolean => evidence.aggregate.evidence.joined !== undefined;

export const sliceCheck = ({ record, bundle, context }: VerifyContext, vault: string, index: number): ProofCheck => {
  const output = isJoin(bundle) ? 'rows and its noise' : 'noised output';
  return check(
    `slice ${vault}`,
    'attestation',
    `an attested enclave of an allowed measurement ran the plan on ${vault}'s sealed snapshot and committed to its ${output}`,
    () => sliceFault(record(), partOf(record(), vault), bundle.evidence.slices[index], context)?.message,
  );
};

/** The ranking depends on which Vaults had reserved budget, so their parts get that state again. */
const asWhenRanked = (task: TaskRecord): TaskRecord => ({
  ...task,
  parts: task.parts
    .filter((part) => part.reservedMicroRho !== undefined)
    .map((part) => ({ ...part, state: 'reserved' as const })),
});

export const aggregatorCheck = ({ record, envelope, genesis, bundle, context }: VerifyContext): ProofCheck =>
  check(
    'aggregator',
    'recomputation',
    'the aggregator stood in its place of the ranking, and is not the submitter',
    () => {
      const task = record();
      const policy = policyOf(context, task.policyVersion);
      const enterprise = task.aggregator === undefined ? undefined : task.aggregators?.[task.aggregator];
      const ranking = rankingOf(candidates({ envelope, genesis }, policy), asWhenRanked(task));
      const isOnSubmittersSide = enterprise !== undefined && sideOf(task.spec.submitter, task).includes(enterprise);
      return firstProblem(
        enterprise === undefined ? 'the record names none' : undefined,
        isOnSubmittersSide ? 'the aggregator is the submitter or its enterprise' : undefined,
        differenceProblem('the ranking', task.aggregators ?? [], ranking),
        mismatchProblem('the enterprise in the evidence', bundle.evidence.aggregate.evidence.enterprise === enterprise),
      );
    },
  );

const aggregateClaim = (bundle: VerifyContext['bundle']): string => {
  if (isJoin(bundle)) return "an attested enclave joined just these Vaults' rows, and sealed the result";
  return bundle.evidence.aggregate.evidence.sum
    ? 'an attested enclave sealed the sum of just these outputs, and left out only what is below the minimum'
    : 'an attested enclave added just these outputs (that the sum is right rests on its attestation alone)';
};

export const aggregateCheck = ({ record, bundle, context }: VerifyContext): ProofCheck =>
  check('aggregate', 'attestation', aggregateClaim(bundle), () => {
    const { aggregate: signed, slices } = bundle.evidence;
    if (slices.length !== record().survivors?.length) return "the number of slices' evidence differs";
    if (taskEvidenceDigest(record(), signed, slices) !== record().evidence)
      return 'the evidence is not the certified one';
    return aggregateFault(record(), signed, context)?.message;
  });

export const sealedResultCheck = ({ record, bundle }: VerifyContext): ProofCheck =>
  check(
    'sealed-result',
    'recomputation',
    'the sealed bytes are those that the aggregator signed and the masters certified',
    () => {
      const blob = blobDigest(bundle.sealed);
      return firstProblem(
        mismatchProblem("the aggregator's digest", bundle.evidence.aggregate.evidence.sealedResult === blob),
        mismatchProblem('the certified digest', record().sealedResult === blob),
      );
    },
  );

/**
 * A cell with a count has one value per measure, and a quantile must lie on its grid. A suppressed
 * cell has no values.
 */
const cellMatchesPlan = ({ count, values = [] }: TaskResult['cells'][number], plan: Plan): boolean => {
  const measures = measuresOf(plan) ?? [];
  if (count === undefined) return values.length === 0;
  if (values.length !== measures.length) return false;
  return measures.every(
    (measure, i) => measure.kind !== 'quantile' || measure.grid.some((value) => BigInt(value) === values[i]),
  );
};

/** The vector must have the plan's shape and noise, and is shown exactly if its count is. */
const vectorMatchesPlan = ({ vector, cells }: TaskResult, plan: Plan): boolean => {
  const { values, ...shape } = vector ?? {};
  const isCountShown = cells[0]?.count !== undefined;
  const expectedLength = isCountShown ? vector?.length : undefined;
  return isCanonicallyEqual(shape, vectorOf(plan) ?? {}) && values?.length === expectedLength;
};

/** A report shows all numbers of the cells that rule S5 lets through, and none of the others. */
const reportFits = (result: TaskResult, plan: Plan): boolean => {
  const { numbers } = result;
  if (!isReport(plan)) return !numbers;
  if (numbers?.length !== outputLength(plan)) return false;
  // Suppressing again must change nothing. A hidden number becomes 0, which gets no cell shown.
  const filled = numbers.map((number) => number ?? 0n);
  return isCanonicallyEqual(numbers, shownReportNumbers(plan, filled, result));
};

/**
 * Says where a result's labels and parameters differ from the plan. The proof of the sum covers
 * only the numbers, by position.
 */
export const shapeProblem = ({ plan, envelope, survivors }: TaskRecord, result: TaskResult): string | undefined => {
  if (!plan) return 'the record has no plan';
  const threshold = minShownCount(plan);
  const labelOf = ({ label }: { readonly label: string }): string => label;
  const shares = noiseSharesOf(plan, survivors ?? []);
  const showsSmallCell = result.cells.some(({ count }) => count !== undefined && count < threshold);
  return firstProblem(
    mismatchProblem('the envelope', result.envelope === envelope),
    differenceProblem('the list of cells', result.cells.map(labelOf), cellLabels(plan)),
    mismatchProblem('the number of Vaults', result.vaults === survivors?.length),
    differenceProblem('the share of the noise', result.noiseShares ?? null, shares ?? null),
    mismatchProblem('epsilon', result.epsilon === plan.epsilon),
    mismatchProblem('the number of cells a subject may enter', result.cellsPerSubject === cellsPerSubjectOf(plan)),
    differenceProblem('the list of measures', result.measures ?? [], measuresOf(plan) ?? []),
    mismatchProblem('the list of numbers', reportFits(result, plan)),
    mismatchProblem('the vector', vectorMatchesPlan(result, plan)),
    result.cells.every((c) => cellMatchesPlan(c, plan)) ? undefined : 'a cell has not the values of the plan',
    showsSmallCell ? 'a cell below the minimum cardinality is shown' : undefined,
  );
};

export const openingCheck = ({ opening, record }: VerifyContext): ProofCheck => {
  const proves =
    "the result opens with the submitter's key, has the cells and the noise of the plan, and nothing below the minimum";
  if (opening.kind === 'skipped') return skipCheck('opening', 'seal', proves, opening.why);
  return check('opening', 'seal', proves, () =>
    opening.kind === 'failed' ? opening.problem : shapeProblem(record(), opening.result),
  );
};

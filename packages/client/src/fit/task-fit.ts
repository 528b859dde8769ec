/** Reads a fit from its Task's proof, and finds one that is stored. */
import { isDeepStrictEqual } from 'node:util';
import { semanticVersion, type Catalogue } from '@scs/protocol/catalogue';
import { fromHex, noteOf, parseEpsilon, rhoOfEpsilon, unlessMalformed, type Note } from '@scs/protocol/core';
import { computeOf, range, roundRho, tablesRead, total, trainingOf, type PlanTraining } from '@scs/protocol/plan';
import { privacyLoss } from '@scs/protocol/privacy';
import { vaultChoiceText, type Task } from '@scs/protocol/resources';
import { coverageOf, decodeEnvelope, unansweredWarning, type TaskRecord } from '@scs/protocol/task';
import { statisticsUnder } from '@scs/statistics/fit';
import { ScsError } from '../errors.ts';
import { importCountsOf, taskFactsOf } from '../result/facts.ts';
import type { OpenedProof } from '../result/open-proof.ts';
import type { TaskProof } from '../result/proof.ts';
import { coverageOfRounds, outageWarning, recordsOfRounds, roundsSpentInVain } from '../result/rounds.ts';
import { saysWrong } from '../sql/wrong-answers.ts';
import { notesOn, withProblems, type FitAnswer } from './answer.ts';
import type { TrainingQuote } from './quote.ts';
import { isSuppliedSince, storedWithGaps } from '../result/unsupplied.ts';
import { incompleteNotes, unconfirmedNotes } from '../result/notes.ts';
import { carriedNotes } from '../task/carried-notes.ts';

const VAULT_LEFT = noteOf(
  'rounds-differ',
  'A Vault dropped out between the rounds, so they describe different people. Fit again.',
);
const SUPPLY_CHANGED = noteOf(
  'rounds-differ',
  'A Vault supplied a column in only some rounds, so they describe different data. Fit again.',
);

const LAST_VERSION_OF_LEGACY_CURVES = 6n;

/**
 * Returns a note if the rounds read different Vaults or columns. A round's `survivors` are the
 * Vaults whose outputs it added up, and `vaults` is their number in the last round.
 */
const changeBetween = (rounds: readonly TaskRecord[], vaults: number): Note | undefined => {
  if (rounds.some(({ survivors = [] }) => survivors.length > vaults)) return VAULT_LEFT;
  const lacking = rounds.map((round) => coverageOf(round)?.unsupplied);
  return lacking.every((one) => isDeepStrictEqual(one, lacking[0])) ? undefined : SUPPLY_CHANGED;
};

/** Curves of older protocol versions keep the figures that their release printed. */
const hasLegacyCurves = ({ bundle }: TaskProof): boolean => {
  const envelope = unlessMalformed(() => decodeEnvelope(fromHex(bundle.envelope.value)));
  return (envelope?.protocolVersion ?? 0n) <= LAST_VERSION_OF_LEGACY_CURVES;
};

/** A Vault that released its output has spent privacy, even if the sum left it out. */
const releasingVaults = ({ parts }: TaskRecord): number => parts.filter(({ release }) => release).length;

/**
 * Returns the part of the budget `microRho` that the rounds took. A round that an outage ended
 * after the Vaults had spent budget on it (spent in vain) counts in addition.
 */
const spentMicroRho = (proof: TaskProof, training: PlanTraining, roundsDone: number, microRho: bigint): bigint => {
  const indicesInVain = roundsSpentInVain(proof).map((roundNumber) => roundNumber - 1);
  return total([...range(roundsDone), ...indicesInVain].map((index) => roundRho(training, index, microRho)));
};

/** The Task that the user created. `proof.task` is only its last round. */
const parentTask = (proof: TaskProof): Task => proof.training?.parent ?? proof.task;

const warningsOf = (proof: TaskProof, rounds: readonly TaskRecord[], stored: boolean): Note[] => {
  const coverage = coverageOfRounds(rounds);
  const warnings = [...carriedNotes(parentTask(proof)), ...incompleteNotes(coverage)];
  const outage = outageWarning(proof);
  if (outage) warnings.push(outage);
  if (stored) warnings.push(...storedWithGaps(parentTask(proof).metadata.name, coverage));
  const reviews = rounds.flatMap((round) => round.reviews ?? []);
  return [...warnings, ...unconfirmedNotes(unansweredWarning(reviews))];
};

/** Computes a fit's statistics and privacy loss from its opened proof. Throws ScsError. */
export const fitOfProof = (
  proof: TaskProof,
  { record, result, faultNotes = [] }: OpenedProof,
  stored = false,
): FitAnswer => {
  const { fit, sql = '', round } = record?.spec ?? {};
  const plan = record?.plan;
  const training = trainingOf(computeOf(plan));
  if (!plan || !training || !fit?.columns || !round)
    throw new ScsError('ResultMismatch', 'The certified record is not of a fit. See kubectl symphony verify.');

  const { overlapBound } = plan;
  const rounds = recordsOfRounds(proof);
  const microRho = rhoOfEpsilon(plan.epsilon);
  const vaults = Math.max(result.vaults, ...rounds.map(releasingVaults));
  const spending = { microRho: spentMicroRho(proof, training, round.number, microRho), vaults, overlapBound };

  const threshold = plan.minimumResultCardinality * overlapBound;
  const noise = { vaults: result.vaults, noiseShares: result.noiseShares, microRho, threshold };
  const design = { columns: fit.columns, training, hasLegacyCurves: hasLegacyCurves(proof) };
  const statistics = statisticsUnder(design, noise, result.model);
  const { wrong = [], other = [] } = Object.groupBy(faultNotes, (note) => (saysWrong(note) ? 'wrong' : 'other'));
  const problems = [wrong, changeBetween(rounds, result.vaults) ?? []].flat();
  return {
    sql,
    fit,
    statistics: withProblems(statistics, problems),
    notes: notesOn(fit, statistics),
    warnings: [...other, ...warningsOf(proof, rounds, stored)],
    tasks: [
      {
        ...taskFactsOf(parentTask(proof), record, result),
        coverage: coverageOfRounds(rounds),
        // An import between the rounds is missing from the first.
        importCounts: rounds[0] && importCountsOf(rounds[0]),
        privacyLoss: { ...privacyLoss(spending), vaults },
        purpose: 'answer',
        stored,
        domains: tablesRead(plan),
      },
    ],
  };
};

/**
 * The fields in which two Tasks must agree to be the same fit. A stored Task's method and revision may differ from
 * those that the same fit gets today.
 */
const questionOf = ({ usage, sqlPlan, fit, privacy, coordination }: TrainingQuote['spec']): unknown[] => [
  usage,
  sqlPlan,
  fit && { ...fit, method: undefined, revision: undefined },
  privacy.minimumResultCardinality,
  vaultChoiceText(coordination.vaults),
];

/** Whether the Task is a whole fit under this catalogue, and neither failed nor was cut short. */
const isUsable = ({ spec, status = {} }: Task, version: string): boolean =>
  !spec.round &&
  !status.result?.invalid &&
  !['rejected', 'timed_out'].includes(status.state ?? '') &&
  !['Budget', 'Deadline'].includes(status.training?.stoppedBy ?? '') &&
  (status.semanticVersion ?? version) === version;

/** Returns the newest of a submitter's Tasks that fits the same, with at least the same budget. */
export const storedFit = (
  ownTasks: readonly Task[],
  { spec, plan, quoteContext }: TrainingQuote,
  catalogue: Catalogue,
): Task | undefined => {
  const version = semanticVersion(catalogue);
  const admittedAt = ({ status }: Task): number => status?.history?.[0]?.height ?? Number.MAX_SAFE_INTEGER;
  return ownTasks
    .filter((task) => isDeepStrictEqual(questionOf(task.spec), questionOf(spec)) && isUsable(task, version))
    .filter((task) => task.spec.coordination.quorum >= spec.coordination.quorum)
    .filter((task) => !isSuppliedSince(task.status?.coverage, quoteContext.vaults))
    .filter((task) => parseEpsilon(task.spec.privacy.epsilon) >= plan.epsilon)
    .toSorted((a, b) => admittedAt(b) - admittedAt(a))[0];
};

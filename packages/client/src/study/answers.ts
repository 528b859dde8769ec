/**
 * Computes a study's result from the proofs of its Tasks. It asks no cluster, so `verify` gets the
 * same result from a folder.
 *
 * A `Run` records one Task of the study. Its `answers` identifies the question that it answers, and
 * is absent if it only found bounds or keys. Runs with the same `attempt` work towards one answer.
 */
import * as z from 'zod';
import type { Catalogue } from '@scs/protocol/catalogue';
import { asRho, distinctNotes, noteOf, type Note } from '@scs/protocol/core';
import { isPilot } from '@scs/protocol/governance';
import { withKeysOf, type Report } from '@scs/planner';
import { mainTerms } from '@scs/statistics/fit';
import { inconclusiveNote } from '../cohort/read-comparison.ts';
import { ScsError } from '../errors.ts';
import { fitIn, fitWarnings, type FitAnswer } from '../fit/answer.ts';
import { fitOfProof } from '../fit/task-fit.ts';
import { openProof, type OpenedProof } from '../result/open-proof.ts';
import type { TaskProof } from '../result/proof.ts';
import { releaseOf } from '../sql/asking/cluster-runner.ts';
import { presentationOf } from '../sql/asking/present.ts';
import { withLasting, type ReportAnswer } from '../sql/asking/report-answer.ts';
import { OF_PILOT, PROVISIONAL } from '../result/notes.ts';
import type { PrintableAnswer } from '../sql/output/printable-answer.ts';
import { answerIn, notesIn } from '../sql/output/tools.ts';
import { answerOfTask, presentationOfTask } from '../sql/task-answer.ts';
import { openJudged } from '../sql/wrong-answers.ts';
import { BudgetUnits, spendingOf } from './budget.ts';
import { errorAt, percentOf, percentText } from './file.ts';
import { requireFolderFor, type KeyFolders } from './old-keys.ts';
import { withOutcome } from './outcomes.ts';
import { printedCohort, sitesAsked, type PlannedStep, type PlannedStudy } from './plan.ts';
import { asAnswered } from './as-answered.ts';
import type { PaidRun, Spending, StepAnswer, StepResult, StudyResult } from './result.ts';
import { answeringRun, Run } from './runs.ts';
import { microRhoOf } from '../sql/asking/sites/charge.ts';
import { sitesTable } from './sites.ts';

/** All that a result needs beside the file and the proofs. It is a stored format. */
export const StudyRecord = z.object({
  name: z.string(),
  time: z.iso.datetime(),
  sites: z.array(z.string()),
  units: BudgetUnits,
  runs: z.array(Run),
});
export type StudyRecord = z.infer<typeof StudyRecord>;

export interface Proofs extends KeyFolders {
  readonly proofOf: (task: string) => Promise<TaskProof>;
}

/** Throws ScsError unless the step is answered. */
export const runsAnswering = (study: PlannedStudy, step: PlannedStep, runs: readonly Run[]): Run[] =>
  sitesAsked(study, step).map((site) => {
    const run = answeringRun(study, step, site, runs);
    if (run?.state === 'done') return run;
    throw errorAt(
      study.file,
      ['steps', step.name],
      new ScsError('NoResult', 'No finished Task answers this step. Run the study again.'),
    );
  });

/** Throws ScsError. */
export const openRun = async (proof: TaskProof, folders: KeyFolders): Promise<OpenedProof> =>
  openProof(proof, await requireFolderFor(proof.task, folders));

const openShown = async (proof: TaskProof, folders: KeyFolders, catalogue: Catalogue): Promise<OpenedProof> =>
  openJudged(proof, await requireFolderFor(proof.task, folders), () => Promise.resolve(catalogue));

/**
 * Opens a step's report. If its text was edited in a way that needs no other sums, such as a new
 * ORDER BY, the Task's sums are presented by the new text.
 */
const reportAnswerOf = async (
  { catalogue }: PlannedStudy,
  report: Report,
  proof: TaskProof,
  folders: KeyFolders,
): Promise<ReportAnswer> => {
  const release = releaseOf(proof.task, await openShown(proof, folders, catalogue));
  const presentation =
    proof.task.spec.sql === report.source.text
      ? await presentationOfTask(proof.task, () => Promise.resolve(catalogue))
      : presentationOf(withKeysOf(report, release.plan).statements, release.plan);
  return withLasting(await answerOfTask(presentation, release));
};

interface OpenedStep {
  readonly stepAnswer: StepAnswer;
  /** The reports or the fit that the answer was read from. */
  readonly sources: readonly Pick<PrintableAnswer, 'warnings' | 'tasks'>[];
}

/** Opens the results of the Tasks that answer a step. Throws ScsError. */
export const openStep = async (
  study: PlannedStudy,
  step: PlannedStep,
  runs: readonly Run[],
  { proofOf, ...folders }: Proofs,
): Promise<OpenedStep> => {
  const proofs = await Promise.all(runsAnswering(study, step, runs).map(({ task }) => proofOf(task)));
  if (step.kind === 'fit') {
    const answer = fitOfProof(proofs[0]!, await openShown(proofs[0]!, folders, study.catalogue));
    return { stepAnswer: { kind: step.kind, answer }, sources: [answer] };
  }
  const sources = await Promise.all(proofs.map((proof) => reportAnswerOf(study, step.report, proof, folders)));
  const first = sources[0]!;
  if (step.kind === 'sql') return { stepAnswer: { kind: step.kind, answer: first }, sources };
  if (step.kind === 'flow') return { stepAnswer: { kind: step.kind, answer: step.analysis.read(first) }, sources };
  if (step.kind === 'comparison')
    return { stepAnswer: { kind: step.kind, answer: step.analysis.read(first) }, sources };
  const tables = sources.map((source) => step.analysis.read(source));
  const table = step.kind === 'sites' ? sitesTable(study.sites, tables) : tables[0]!;
  return { stepAnswer: { kind: step.kind, answer: table }, sources };
};

/** A study has fields where `sql` and `fit` have flags. */
const inStudy = (given: StepAnswer): StepAnswer => {
  if (given.kind === 'fit') return { ...given, answer: fitIn('study', given.answer) };
  return given.kind === 'sql' ? { ...given, answer: answerIn('study', given.answer) } : given;
};

/**
 * Warns of main terms that noise hides. Skips a rehearsal, a run on local files, because that
 * judges them by its fit without noise.
 */
const inconclusiveWarnings = ({ fit, statistics, withoutNoise }: FitAnswer): Note[] => {
  const { trusted, coefficients, hiddenByNoise = [] } = statistics;
  if (withoutNoise || !trusted) return [];
  const terms = coefficients.map(({ term }) => term);
  const hidden = mainTerms(fit.columns ?? [], terms).filter((term) => hiddenByNoise.includes(term));
  return hidden.length > 0 ? [inconclusiveNote(hidden)] : [];
};

export const stepResult = (
  { name, title, where, source, warnings: planned }: PlannedStep,
  given: StepAnswer,
  { warnings, ...paid }: Pick<StepResult, 'spent' | 'tasks' | 'warnings'>,
): StepResult => {
  const answered = inStudy(given);
  const own =
    answered.kind === 'fit'
      ? [...fitWarnings(answered.answer), ...inconclusiveWarnings(answered.answer)]
      : answered.answer.warnings;
  const all = distinctNotes([...notesIn('study', warnings), ...own, ...planned]);
  return { name, title, where, sql: source.text, ...paid, warnings: all, ...answered };
};

const definitionsOf = (study: PlannedStudy): StudyResult['definitions'] => {
  const { sql, criteria } = printedCohort(study);
  return [
    ['Cohort', sql],
    ...criteria.map(({ label, condition }) => [`Criterion: ${label}`, condition] as const),
    ...study.steps.flatMap(({ title, spec }) =>
      spec.kind === 'sql' ? [[`Step: ${title}`, study.printer.statement(spec.sql)] as const] : [],
    ),
  ];
};

export const studyResult = (
  study: PlannedStudy,
  { warnings, ...outcome }: Pick<StudyResult, 'steps' | 'spent' | 'warnings' | 'rehearsal'>,
): StudyResult => {
  const { file, catalogue, sites, rows } = study;
  const { text, digest, spec } = file;
  const { name, title, purpose, usage, cohort, labels } = spec;
  const described = { name, title, purpose, usage, cohort, labels, file: { text, digest }, catalogue };
  const units = new Map(rows.columns.map((column) => [column.name, column.unit]));
  return {
    ...described,
    definitions: definitionsOf(study),
    units,
    vaults: sites,
    warnings: [...warnings, ...rows.warnings],
    ...outcome,
    steps: outcome.steps.map((step) => withOutcome(study, step)),
  };
};

const spendingWarnings = ({ file }: PlannedStudy, { runs, percent }: StudyResult['spent']): Note[] => {
  const replaced = [...new Set(runs.filter(({ outcome }) => outcome === 'replaced').map(({ step }) => step))];
  const warnings: Note[] = [];
  if (replaced.length > 0) {
    const text = `These steps were changed or removed after they had run: ${replaced.join(', ')}. Intervals and p-values don't allow for a choice among answers.`;
    warnings.push(noteOf('steps-replaced', text));
  }
  if (percent > percentOf(file.spec.budget)) {
    const text = `The study has spent ${percentText(percent)}, which is more than its budget of ${file.spec.budget}.`;
    warnings.push(noteOf('study-overspent', text));
  }
  return warnings;
};

export const vaultsIn = (runs: readonly Run[]): string[] =>
  runs.filter(({ microRho }) => microRho > 0).flatMap(({ sites, vaults }) => [...sites, ...vaults]);

/** The runs that found a step's keys and bounds, and then those that answered it. */
const runsUsedBy = (study: PlannedStudy, step: PlannedStep, runs: readonly Run[]): Run[] => {
  const answering = runsAnswering(study, step, runs);
  const preparing = runs.filter(
    (run) =>
      !run.answers && run.state === 'done' && !run.isWrong && answering.some(({ attempt }) => attempt === run.attempt),
  );
  return [...preparing, ...answering];
};

const paidRun = ({ step, task, microRho, state, isWrong }: Run, steps: readonly StepResult[]): PaidRun => {
  const rho = asRho(microRho);
  const usedBy = steps.find(({ tasks }) => tasks.includes(task));
  if (usedBy) return { step: usedBy.name, task, rho, outcome: 'used' };
  return { step, task, rho, outcome: state === 'failed' || isWrong ? 'failed' : 'replaced' };
};

const spentOn = (runs: readonly Run[], units: BudgetUnits): Spending =>
  spendingOf(microRhoOf(runs), new Set(vaultsIn(runs)).size, units);

/** Throws ScsError. */
export const resultOfRuns = async (
  study: PlannedStudy,
  { runs, units }: StudyRecord,
  proofs: Proofs,
): Promise<StudyResult> => {
  const steps: StepResult[] = [];
  const caveats = new Set<Note>();
  for (const step of asAnswered(study, runs).steps) {
    const { stepAnswer, sources } = await openStep(study, step, runs, proofs);
    const used = runsUsedBy(study, step, runs);
    const warnings = sources.flatMap((source) => source.warnings);
    const taskNames = used.map(({ task }) => task);
    steps.push(stepResult(step, stepAnswer, { spent: spentOn(used, units), tasks: taskNames, warnings }));
    for (const task of sources.flatMap(({ tasks }) => tasks)) {
      if (isPilot(task)) caveats.add(OF_PILOT);
      if (task.provisional) caveats.add(PROVISIONAL);
    }
  }
  const paidRuns = runs.filter(({ microRho }) => microRho > 0).map((run) => paidRun(run, steps));
  const spent = { ...spentOn(runs, units), runs: paidRuns };
  return studyResult(study, { steps, spent, warnings: [...caveats, ...spendingWarnings(study, spent)] });
};

/**
 * Checks a study's folder in stages. Each stage runs only if those before it have passed:
 *
 * 1. each Task's proof holds;
 * 2. each step's Task asked what the study's file says;
 * 3. the total privacy loss follows from the proofs;
 * 4. the report's files follow from the proven results.
 *
 * A study is a file of analyses (steps) on one selection of people (the cohort). Its sites are the
 * cohort's Vaults, and a run is the record of one Task that it has submitted.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { parseJsonAs } from '@scs/protocol/core';
import { keysIfGiven, readText, ScsError, withTexts, type Settings } from '@scs/client/core';
import { loadPostgres } from '@scs/client/postgres';
import { catalogueOf } from '@scs/client/sql';
import {
  asAnswered,
  folderFor,
  planCohort,
  planSteps,
  provenUnits,
  readStudy,
  resultOfRuns,
  runProblem,
  runsAnswering,
  studyJson,
  totalChecks,
  type PlannedStudy,
  type SavedRuns,
  type StudyRecord,
} from '@scs/client/study';
import { failedChecks, verifyProof, type ProofCheck, type VerifiedProof } from '@scs/client/tasks';
import { VERSION } from '../shell/version.ts';
import { proofsIn, readRecord, resultFiles, STUDY_COPY, tasksSavedIn } from './folder.ts';
import { estimatesProblem } from './stored-estimates.ts';

const invalid = (message: string): ScsError => new ScsError('SavedResultInvalid', message);

/** A results folder, as it was read. */
interface SavedStudy extends SavedRuns {
  readonly folder: string;
  /** The version of the plugin that wrote the folder. */
  readonly release: string;
  readonly record: StudyRecord;
  readonly newestTask: string;
}

/** The submitter's present and former key folders, which open the sealed results. */
interface KeyFolders {
  readonly keys: string;
  readonly oldKeys: readonly string[];
}

/** Reads the record and all proofs, also those of Tasks that the record does not list. */
const readSavedStudy = async (folder: string): Promise<SavedStudy> => {
  const { notPrivate, release = VERSION, study: record } = await readRecord(folder);
  if (notPrivate) throw invalid(`${folder} holds a rehearsal, which has no proof and is not private.`);
  const runs = record?.runs ?? [];
  const listed = runs.map(({ task }) => task);
  const unlisted = (await tasksSavedIn(folder)).filter((task) => !listed.includes(task));
  const proofs = await proofsIn(folder, [...unlisted, ...listed]);
  const newestTask = [...proofs.keys()].at(-1);
  if (!record || newestTask === undefined) throw invalid(`${folder} holds no results. Run the study again.`);
  return { folder, release, record, runs, proofs, newestTask };
};

const isOfOlderRelease = ({ release, runs }: SavedStudy): boolean =>
  (release.startsWith('0.7.') && runs.every(({ format }) => format === undefined)) ||
  (release.startsWith('0.8.') && runs.every(({ format = 7 }) => format <= 8)) ||
  (release.startsWith('0.9.') && runs.every(({ planner }) => planner === undefined)) ||
  (release.startsWith('0.10.') && runs.every(({ planner = 0 }) => planner <= 8));

interface TaskCheck {
  readonly task: string;
  readonly check: ProofCheck;
}

/** Merges checks of one name into the one with the worst outcome. A failure names its Task. */
const mergeChecks = (sameName: readonly TaskCheck[]): ProofCheck => {
  const worst =
    sameName.find(({ check }) => check.problem) ?? sameName.find(({ check }) => check.skipped) ?? sameName[0]!;
  const { round: _round, ...withoutRound } = worst.check;
  const problem = worst.check.problem && `task/${worst.task}: ${worst.check.problem}`;
  const wrong = sameName.flatMap(({ check }) => check.wrong ?? []).join(' ');
  const merged = { ...withoutRound, problem, ...(wrong && { wrong }) };
  if (sameName.every(({ check }) => check.proves === merged.proves)) return merged;
  const taskCount = new Set(sameName.map(({ task }) => task)).size;
  return { ...merged, proves: `holds in all ${taskCount} Tasks that have this check` };
};

/** Verifies each Task's proof. A fit has hundreds of checks, so those of one name make one line. */
const verifyProofs = async (
  settings: Settings,
  saved: SavedStudy,
  keyFolders: KeyFolders | undefined,
): Promise<VerifiedProof> => {
  const byTask = new Map<string, VerifiedProof>();
  for (const [task, proof] of saved.proofs) {
    const keys = keyFolders?.keys && (await folderFor(proof.task, keyFolders));
    byTask.set(task, await verifyProof(withTexts(settings, { keys }), () => Promise.resolve(proof)));
  }
  const taskChecks = [...byTask].flatMap(([task, { checks }]) => checks.map((check) => ({ task, check })));
  const byName = Map.groupBy(taskChecks, ({ check }) => check.name);
  return { ...byTask.get(saved.newestTask)!, checks: [...byName.values()].map(mergeChecks) };
};

/** Plans the folder's copy of the study, with the catalogue of the newest Task. */
const planAgain = async (saved: SavedStudy, { genesis }: VerifiedProof): Promise<PlannedStudy> => {
  const catalogue = catalogueOf(saved.proofs.get(saved.newestTask)!.bundle, genesis);
  if (!catalogue) throw invalid(`The catalogue of task/${saved.newestTask} is not in this genesis or its proof.`);
  const path = join(saved.folder, STUDY_COPY);
  const file = readStudy(await readText(path, 'a study'), path);
  const cohort = planCohort({ file, catalogue, postgres: await loadPostgres() });
  // `asAnswered` gives a step an older release's statement, if that is the one that its run asked.
  return asAnswered(planSteps(cohort, saved.record.sites), saved.runs);
};

const checkSteps = (study: PlannedStudy, { runs, proofs }: SavedRuns): ProofCheck[] =>
  study.steps.map((step) => {
    const check = {
      name: `step ${step.name}`,
      basis: 'recomputation',
      proves: `its Task asked what ${STUDY_COPY} says`,
    } as const;
    const sites = step.isOnCohort && step.kind !== 'sites' ? study.sites : undefined;
    try {
      const problems = runsAnswering(study, step, runs).flatMap((run) => {
        const proof = proofs.get(run.task);
        if (!proof) return `tasks/${run.task}.json is missing`;
        return runProblem(run, proof, sites) ?? [];
      });
      return { ...check, problem: problems[0] };
    } catch (error) {
      if (!(error instanceof ScsError)) throw error;
      return { ...check, problem: `no Task in this folder asked what ${STUDY_COPY} says` };
    }
  });

const checkTotalLoss = (
  study: PlannedStudy,
  { record, runs, proofs }: SavedStudy,
  { genesis }: VerifiedProof,
): ProofCheck[] => {
  const answeringRuns = study.steps.flatMap((step) => runsAnswering(study, step, runs));
  const usedProofs = answeringRuns.map(({ task }) => proofs.get(task)!);
  return totalChecks(record, proofs, provenUnits(study, genesis, usedProofs));
};

const FILES_CHECK = {
  name: 'files',
  basis: 'recomputation',
  proves: 'the report, its tables and its figures follow from the proven results and the record',
} as const;
const filesSkipped = (why: string): ProofCheck => ({ ...FILES_CHECK, skipped: why });

const differingFiles = async (
  folder: string,
  files: Awaited<ReturnType<typeof resultFiles>>,
): Promise<string | undefined> => {
  const stored = await Promise.all(
    files.map(({ name }) => readFile(join(folder, name), 'utf8').catch(() => undefined)),
  );
  const differing = files.filter(({ content }, i) => content !== stored[i]).map(({ name }) => name);
  return differing.length === 0 ? undefined : `changed or missing: ${differing.join(', ')}`;
};

/** A folder that an older release saved has other wording and figures, so only its estimates can be compared. */
const checksOfOlderRelease = async (folder: string, release: string, recomputed: string): Promise<ProofCheck[]> => {
  const stored = await readFile(join(folder, 'results.json'), 'utf8').catch(() => '');
  return [
    {
      name: 'estimates',
      basis: 'recomputation',
      proves: 'each estimate in results.json follows from the proven results',
      problem: estimatesProblem(parseJsonAs(z.unknown(), stored), JSON.parse(recomputed)),
    },
    {
      ...FILES_CHECK,
      name: 'report',
      skipped: `NOT compared: report.html, the CSV and SVG files, and the intervals, p-values, spending and texts in results.json. That needs release ${release} of the plugin, or running the study again, which is free`,
    },
  ];
};

/** Opens the results, computes the report again, and compares the files. */
const checkFiles = async (
  study: PlannedStudy,
  saved: SavedStudy,
  keyFolders: KeyFolders | undefined,
): Promise<ProofCheck[]> => {
  if (!keyFolders) return [filesSkipped("no --keys given, so the report's numbers are NOT checked")];
  const { folder, release, record, proofs } = saved;
  const result = await resultOfRuns(study, record, {
    ...keyFolders,
    proofOf: (task) => Promise.resolve(proofs.get(task)!),
  });
  const time = new Date(record.time);
  if (isOfOlderRelease(saved)) return checksOfOlderRelease(folder, release, studyJson(result, time));
  const files = await resultFiles(result, time);
  return [{ ...FILES_CHECK, problem: await differingFiles(folder, files) }];
};

const anyFailed = (checks: readonly ProofCheck[]): boolean => failedChecks(checks).length > 0;

/** Runs the stages after the proofs, which need the study's plan. */
const checkAgainstPlan = async (
  saved: SavedStudy,
  verified: VerifiedProof,
  keyFolders: KeyFolders | undefined,
): Promise<ProofCheck[]> => {
  if (saved.release !== VERSION && !isOfOlderRelease(saved)) {
    const why = `steps, numbers and the privacy loss are NOT checked, which needs release ${saved.release} of the plugin`;
    return [filesSkipped(why)];
  }
  const study = await planAgain(saved, verified);
  const stepChecks = checkSteps(study, saved);
  if (anyFailed(stepChecks)) return [...stepChecks, filesSkipped('a step failed its check')];
  const lossChecks = checkTotalLoss(study, saved, verified);
  if (anyFailed(lossChecks)) return [...stepChecks, filesSkipped('the total failed its check'), ...lossChecks];
  const fileChecks = await checkFiles(study, saved, keyFolders);
  return [...stepChecks, ...fileChecks, ...lossChecks];
};

/** A check that fails is returned. Throws ScsError if the checks can't run. */
export const verifyFolder = async (
  settings: Settings,
  folder: string,
  oldKeys: readonly string[],
): Promise<VerifiedProof> => {
  const saved = await readSavedStudy(folder);
  const keys = keysIfGiven(settings);
  const keyFolders = keys === undefined ? undefined : { keys, oldKeys };
  const verified = await verifyProofs(settings, saved, keyFolders);
  // The later stages rely on the proofs.
  if (anyFailed(verified.checks)) return verified;
  const planChecks = await checkAgainstPlan(saved, verified, keyFolders);
  return { ...verified, checks: [...verified.checks, ...planChecks] };
};

/** Checks a study's folder: the steps' proofs, and that the other files follow from them. */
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
  isOfRelease7,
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
} from '@scs/client/study';
import { failedChecks, verifyProof, type ProofCheck, type VerifiedProof } from '@scs/client/tasks';
import { VERSION } from '../shell/version.ts';
import { proofsIn, readRecord, resultFiles, STUDY_COPY, tasksSavedIn } from './folder.ts';
import { estimatesProblem } from './stored-estimates.ts';

const invalid = (message: string): ScsError => new ScsError('SavedResultInvalid', message);

/**
 * Merges the checks of all Tasks. A fit has hundreds of checks, so those of one name make one line.
 * A failure names its Task.
 */
const mergedChecks = (byTask: ReadonlyMap<string, VerifiedProof>): ProofCheck[] => {
  const taskChecks = [...byTask].flatMap(([task, { checks }]) =>
    checks.map(({ round: _round, ...check }) => ({
      ...check,
      task,
      problem: check.problem && `task/${task}: ${check.problem}`,
    })),
  );
  return [...Map.groupBy(taskChecks, ({ name }) => name).values()].map((sameName) => {
    const { task: _task, ...worst } =
      sameName.find(({ problem }) => problem) ?? sameName.find(({ skipped }) => skipped) ?? sameName[0]!;
    const isAlike = sameName.every(({ proves }) => proves === worst.proves);
    return isAlike
      ? worst
      : {
          ...worst,
          proves: `holds in all ${new Set(sameName.map(({ task }) => task)).size} Tasks that have this check`,
        };
  });
};

const stepChecks = (study: PlannedStudy, { runs, proofs }: SavedRuns): ProofCheck[] =>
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
        return proof ? (runProblem(run, proof, sites) ?? []) : `tasks/${run.task}.json is missing`;
      });
      return { ...check, problem: problems[0] };
    } catch (error) {
      if (!(error instanceof ScsError)) throw error;
      return { ...check, problem: `no Task in this folder asked what ${STUDY_COPY} says` };
    }
  });

const FILES_CHECK = {
  name: 'files',
  basis: 'recomputation',
  proves: 'the report, its tables and its figures follow from the proven results and the record',
} as const;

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

/** Release 7 worded and drew its files differently, so only their estimates can be compared. */
const checksOfRelease7 = async (folder: string, release: string, recomputed: string): Promise<ProofCheck[]> => {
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

/** A check that fails is returned. Throws ScsError if the checks can't run. */
export const verifyFolder = async (
  settings: Settings,
  folder: string,
  oldKeys: readonly string[],
): Promise<VerifiedProof> => {
  const { notPrivate, release = VERSION, study: record } = await readRecord(folder);
  if (notPrivate) throw invalid(`${folder} holds a rehearsal, which has no proof and is not private.`);
  const runs = record?.runs ?? [];
  const listed = runs.map(({ task }) => task);
  const unlisted = (await tasksSavedIn(folder)).filter((task) => !listed.includes(task));
  const saved = { runs, proofs: await proofsIn(folder, [...unlisted, ...listed]) };
  const newest = [...saved.proofs.keys()].at(-1);
  if (!record || newest === undefined) throw invalid(`${folder} holds no results. Run the study again.`);
  // Verify each Task's proof.
  const byTask = new Map<string, VerifiedProof>();
  const keys = keysIfGiven(settings);
  for (const [task, proof] of saved.proofs) {
    const keyFolder = keys && (await folderFor(proof.task, { keys, oldKeys }));
    byTask.set(task, await verifyProof(withTexts(settings, { keys: keyFolder }), () => Promise.resolve(proof)));
  }
  const verified = { ...byTask.get(newest)!, checks: mergedChecks(byTask) };
  // Only a text whose proofs hold is worth planning.
  if (failedChecks(verified.checks).length > 0) return verified;
  const isRelease7 = release.startsWith('0.7.') && runs.every(isOfRelease7);
  if (release !== VERSION && !isRelease7) {
    const skipped = `steps, numbers and the privacy loss are NOT checked, which needs release ${release} of the plugin`;
    return { ...verified, checks: [...verified.checks, { ...FILES_CHECK, skipped }] };
  }

  // Plan the study again, and check that each step's Task asked that plan.
  const catalogue = catalogueOf(saved.proofs.get(newest)!.bundle, verified.genesis);
  if (!catalogue) throw invalid(`The catalogue of task/${newest} is not in this genesis or its proof.`);
  const path = join(folder, STUDY_COPY);
  const file = readStudy(await readText(path, 'a study'), path);
  const study = asAnswered(
    planSteps(planCohort({ file, catalogue, postgres: await loadPostgres() }), record.sites),
    runs,
  );
  const ofSteps = stepChecks(study, saved);
  const withFiles = (outcome: Partial<ProofCheck>, ofTotal: readonly ProofCheck[] = []): VerifiedProof => ({
    ...verified,
    checks: [...verified.checks, ...ofSteps, { ...FILES_CHECK, ...outcome }, ...ofTotal],
  });
  if (failedChecks(ofSteps).length > 0) return withFiles({ skipped: 'a step failed its check' });
  // Check the total privacy loss.
  const usedProofs = study.steps
    .flatMap((step) => runsAnswering(study, step, runs))
    .map(({ task }) => saved.proofs.get(task)!);
  const ofTotal = totalChecks(record, saved.proofs, provenUnits(study, verified.genesis, usedProofs));
  if (failedChecks(ofTotal).length > 0) return withFiles({ skipped: 'the total failed its check' }, ofTotal);
  if (keys === undefined)
    return withFiles({ skipped: "no --keys given, so the report's numbers are NOT checked" }, ofTotal);
  // Open the results, compute the report again, and compare the files.
  const result = await resultOfRuns(study, record, {
    keys,
    oldKeys,
    proofOf: (task) => Promise.resolve(saved.proofs.get(task)!),
  });
  if (isRelease7) {
    const ofFiles = await checksOfRelease7(folder, release, studyJson(result, new Date(record.time)));
    return { ...verified, checks: [...verified.checks, ...ofSteps, ...ofFiles, ...ofTotal] };
  }
  const files = await resultFiles(result, new Date(record.time));
  return withFiles({ problem: await differingFiles(folder, files) }, ofTotal);
};

/** Checks a study's folder: the steps' proofs, and that the other files follow from them. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { keysIfGiven, readText, ScsError, type Settings } from '@scs/client/core';
import { loadPostgres } from '@scs/client/postgres';
import { catalogueOf } from '@scs/client/sql';
import {
  answeredBy,
  chargeOf,
  planCohort,
  planSteps,
  readStudy,
  resultOfRuns,
  runsAnswering,
  type PlannedStudy,
  type SavedRuns,
  type StudyRecord,
} from '@scs/client/study';
import {
  failedChecks,
  tryDecodeTaskRecord,
  verifyProof,
  type ProofCheck,
  type TaskProof,
  type VerifiedProof,
} from '@scs/client/tasks';
import { VERSION } from '../commands/version.ts';
import { readRecord, resultFiles, savedRunsIn, STUDY_COPY } from './folder.ts';

type Run = StudyRecord['runs'][number];

const invalid = (message: string): ScsError => new ScsError('SavedResultInvalid', message);

/** A fit has hundreds of checks, so those of one name make one line. A failure names its Task. */
const merged = (byTask: ReadonlyMap<string, VerifiedProof>): ProofCheck[] => {
  const all = [...byTask].flatMap(([task, { checks }]) =>
    checks.map(({ round: _round, ...check }) => ({
      ...check,
      task,
      problem: check.problem && `task/${task}: ${check.problem}`,
    })),
  );
  return [...Map.groupBy(all, ({ name }) => name).values()].map((same) => {
    const { task: _task, ...worst } =
      same.find(({ problem }) => problem) ?? same.find(({ skipped }) => skipped) ?? same[0]!;
    const isAlike = same.every(({ proves }) => proves === worst.proves);
    return isAlike
      ? worst
      : { ...worst, proves: `holds in all ${new Set(same.map(({ task }) => task)).size} Tasks that have this check` };
  });
};

/** The record is not signed, so it is held against the Task that the masters certified. */
const runProblem = (run: Run, proof: TaskProof | undefined, sites: readonly string[]): string | undefined => {
  if (!proof) return `tasks/${run.task}.json is missing`;
  const task = proof.training?.parent ?? proof.task;
  if (task.metadata.name !== run.task || !isDeepStrictEqual(answeredBy(proof.task.spec), run.answers))
    return `task/${run.task} answers another question`;
  const answered = tryDecodeTaskRecord(proof.bundle.task)?.survivors ?? [];
  const absent = sites.find((site) => !answered.includes(site));
  if (absent !== undefined) return `task/${run.task} lacks the answer of ${JSON.stringify(absent)}`;
  return chargeOf(task, [], 0n) > run.microRho ? `task/${run.task} spent more than the record says` : undefined;
};

const stepChecks = (study: PlannedStudy, { runs, proofs }: SavedRuns): ProofCheck[] =>
  study.steps.map((step) => {
    const check = {
      name: `step ${step.name}`,
      basis: 'recomputation',
      proves: `its Task asked what ${STUDY_COPY} says`,
    } as const;
    const sites = step.isOnCohort && step.kind !== 'sites' ? study.sites : [];
    try {
      const problems = runsAnswering(study, step, runs).flatMap(
        (run) => runProblem(run, proofs.get(run.task), sites) ?? [],
      );
      return { ...check, problem: problems[0] };
    } catch (error) {
      if (!(error instanceof ScsError)) throw error;
      return { ...check, problem: `no Task in this folder asked what ${STUDY_COPY} says` };
    }
  });

const FILES = {
  name: 'files',
  basis: 'recomputation',
  proves: 'the report, its tables and its figures follow from the proven results',
} as const;
const TOTAL: ProofCheck = {
  name: 'total',
  basis: 'recomputation',
  proves: 'the total privacy loss counts every run',
  skipped: "only the owners' logs can show that the total counts every run",
};

const differingFiles = async (
  folder: string,
  files: Awaited<ReturnType<typeof resultFiles>>,
): Promise<string | undefined> => {
  const found = await Promise.all(files.map(({ name }) => readFile(join(folder, name), 'utf8').catch(() => undefined)));
  const differing = files.filter(({ content }, i) => content !== found[i]).map(({ name }) => name);
  return differing.length === 0 ? undefined : `changed or missing: ${differing.join(', ')}`;
};

/** A check that fails is returned. Throws ScsError if the checks can't run. */
export const verifyFolder = async (settings: Settings, folder: string): Promise<VerifiedProof> => {
  const { notPrivate, release = VERSION, study: record } = await readRecord(folder);
  if (notPrivate) throw invalid(`${folder} holds a rehearsal, which has no proof and is not private.`);
  const saved = await savedRunsIn(folder, record?.runs);
  const newest = [...saved.proofs.keys()].at(-1);
  if (!record || newest === undefined) throw invalid(`${folder} holds no results. Run the study again.`);
  const byTask = new Map<string, VerifiedProof>();
  for (const [task, proof] of saved.proofs) byTask.set(task, await verifyProof(settings, () => Promise.resolve(proof)));
  const verified = { ...byTask.get(newest)!, checks: merged(byTask) };
  // Only a text whose proofs hold is worth planning.
  if (failedChecks(verified.checks).length > 0) return verified;
  if (release !== VERSION) {
    const skipped = `steps and numbers are NOT checked, which needs release ${release} of the plugin`;
    return { ...verified, checks: [...verified.checks, { ...FILES, skipped }, TOTAL] };
  }

  const catalogue = catalogueOf(saved.proofs.get(newest)!.bundle, verified.genesis);
  if (!catalogue) throw invalid(`The catalogue of task/${newest} is not in this genesis or its proof.`);
  const path = join(folder, STUDY_COPY);
  const file = readStudy(await readText(path, 'a study'), path);
  const study = planSteps(planCohort({ file, catalogue, postgres: await loadPostgres() }), record.sites);
  const ofSteps = stepChecks(study, saved);
  const withFiles = (outcome: Partial<ProofCheck>): VerifiedProof => ({
    ...verified,
    checks: [...verified.checks, ...ofSteps, { ...FILES, ...outcome }, TOTAL],
  });
  const keys = keysIfGiven(settings);
  if (failedChecks(ofSteps).length > 0) return withFiles({ skipped: 'a step failed its check' });
  if (keys === undefined) return withFiles({ skipped: "no --keys given, so the report's numbers are NOT checked" });
  const result = await resultOfRuns(study, record, {
    keys,
    proofOf: (task) => Promise.resolve(saved.proofs.get(task)!),
  });
  return withFiles({ problem: await differingFiles(folder, await resultFiles(result, new Date(record.time))) });
};

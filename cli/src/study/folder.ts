/**
 * The folder of a study's results:
 *
 *   report.html, STEP.csv, STEP.svg, results.json   the results in the clear
 *   study.yaml                                      the file that was run
 *   tasks/NAME.json                                 each answer with its proof, still sealed
 *   record.json                                     the runs that were paid, and the list of files
 *
 * A study is a file of several analyses, called steps. A rehearsal runs it on the user's own files,
 * and also shows the answers without noise.
 */
import { existsSync } from 'node:fs';
import { mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import * as z from 'zod';
import { fileWriteError, parseYamlWithSchema, readText, ScsError } from '@scs/client/core';
import { withPrinted } from '@scs/client/sql';
import {
  folderFor,
  studyJson,
  StudyRecord,
  type FinishedStudy,
  type SavedRuns,
  type StudyFile,
  type StudyResult,
} from '@scs/client/study';
import { decodeSavedResult, readSavedResult, saveResult, type TaskProof } from '@scs/client/tasks';
import { VERSION } from '../shell/version.ts';

export const STUDY_COPY = 'study.yaml';
const RECORD = 'record.json';
const TASKS = 'tasks';

/** A stored format: later releases may only add optional fields. */
const FolderRecord = z.object({
  /** Only a rehearsal has it. */
  notPrivate: z.literal(true).optional(),
  name: z.string(),
  /** The plugin's version, once it has written the files. */
  release: z
    .string()
    .regex(/^[\w.+-]+$/)
    .optional(),
  files: z.array(z.string().regex(/^\w[\w.-]*$/)),
  /** Absent until a group's study has finished. */
  study: StudyRecord.optional(),
});
type FolderRecord = z.infer<typeof FolderRecord>;

interface ResultFile {
  readonly name: string;
  readonly content: string;
}

/** Returns the report's files and results.json. The report's code is large, so it loads lazily. */
export const resultFiles = async (result: StudyResult, now: Date): Promise<ResultFile[]> => {
  const { reportFiles } = await import('@scs/study-report');
  return [...reportFiles(result, now), { name: 'results.json', content: `${studyJson(result, now)}\n` }];
};

/** Throws ScsError. */
export const readRecord = async (folder: string): Promise<FolderRecord> => {
  const path = join(folder, RECORD);
  return parseYamlWithSchema(FolderRecord, await readText(path, "a study's record"), path, 'SavedResultInvalid');
};

const proofPath = (folder: string, task: string): string => join(folder, TASKS, `${task}.json`);

/** Reads the saved proofs of `tasks`. Leaves out the Tasks that have no file. Throws ScsError. */
export const proofsIn = async (folder: string, tasks: readonly string[]): Promise<SavedRuns['proofs']> => {
  const proofs = new Map<string, TaskProof>();
  for (const task of tasks.filter((one) => existsSync(proofPath(folder, one))))
    proofs.set(task, decodeSavedResult(await readSavedResult(proofPath(folder, task))));
  return proofs;
};

export const tasksSavedIn = async (folder: string): Promise<string[]> =>
  (await readdir(join(folder, TASKS)).catch(() => [])).flatMap((name) => /^(\w[\w.-]*)\.json$/.exec(name)?.[1] ?? []);

const withWriteError = <T>(path: string, work: Promise<T>): Promise<T> =>
  work.catch((cause: unknown) => Promise.reject(fileWriteError(cause, path)));

/** Writes one study's results. All methods throw ScsError. */
export class ResultsFolder {
  readonly #path: string;
  readonly #record: FolderRecord;

  private constructor(path: string, record: FolderRecord) {
    this.#path = path;
    this.#record = record;
  }

  /**
   * Checks that the folder is empty or fits this run, and writes nothing. A rehearsal's exact
   * answers must never lie among results that are passed on.
   */
  static async open(path: string, file: StudyFile, isRehearsal: boolean): Promise<ResultsFolder> {
    const { name } = file.spec;
    const occupiedError = (holds: string) =>
      new ScsError('FileExists', `${path} holds ${holds}. Choose another folder for --out.`);
    const entries = existsSync(path) ? await withWriteError(path, readdir(path)) : [];
    if (entries.length === 0)
      return new ResultsFolder(path, { ...(isRehearsal && { notPrivate: true }), name, files: [] });
    if (!entries.includes(RECORD)) throw occupiedError('other files');
    const record = await readRecord(path);
    if (record.notPrivate && !isRehearsal) throw occupiedError('a rehearsal, which is not private');
    if (!record.notPrivate && isRehearsal) throw occupiedError("a group's results");
    if (record.study && record.name !== name) throw occupiedError(`the study ${record.name}`);
    return new ResultsFolder(path, { ...record, name });
  }

  get report(): string {
    return resolve(this.#path, 'report.html');
  }

  async savedRuns(): Promise<SavedRuns> {
    const runs = this.#record.study?.runs ?? [];
    const tasks = runs.map(({ task }) => task);
    return { runs, proofs: await proofsIn(this.#path, tasks) };
  }

  /** Shows before anything is paid that the folder can be written. */
  async create(): Promise<void> {
    await withWriteError(this.#path, mkdir(this.#path, { recursive: true }));
    await this.#putRecord(this.#record);
  }

  async writeRehearsal(result: StudyResult, now: Date): Promise<void> {
    await this.create();
    await this.#replace(await resultFiles(result, now));
  }

  /**
   * Writes a finished study's proofs and files. The proofs of replaced steps stay, because nothing
   * could bring them back.
   */
  async write(
    { result, record, proofs }: Omit<FinishedStudy, 'laterImports'>,
    keys: string,
    oldKeys?: readonly string[],
  ): Promise<void> {
    await withWriteError(this.#path, mkdir(join(this.#path, TASKS), { recursive: true }));
    for (const [task, proof] of proofs) {
      const keyFolder = await folderFor(proof.task, { keys, oldKeys });
      await saveResult(proofPath(this.#path, task), await withPrinted(proof, keyFolder));
    }
    const files = await resultFiles(result, new Date(record.time));
    await this.#replace([...files, { name: STUDY_COPY, content: result.file.text }], record);
  }

  async #replace(files: readonly ResultFile[], study?: StudyRecord): Promise<void> {
    const names = files.map(({ name }) => name);
    for (const stale of this.#record.files.filter((name) => !names.includes(name)))
      await withWriteError(stale, rm(join(this.#path, stale), { force: true }));
    await this.#putRecord({ ...this.#record, release: VERSION, files: names, study });
    for (const file of files) await this.#put(file);
  }

  #putRecord(record: FolderRecord): Promise<void> {
    return this.#put({ name: RECORD, content: `${JSON.stringify(record, null, 2)}\n` });
  }

  async #put({ name, content }: ResultFile): Promise<void> {
    const path = join(this.#path, name);
    await withWriteError(path, writeFile(`${path}.part`, content));
    await withWriteError(path, rename(`${path}.part`, path));
  }
}

/**
 * Has the executor count some subjects, which means running the plan on their records without noise
 * (rules A2, C2). They are either one range of the snapshot, or subjects who have revoked their
 * consent and must be subtracted. The scratch volume holds the range that is being counted, the
 * next range, and the plan's linked files (columns of tables without people).
 */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { paddedCount } from '@scs/protocol/core';
import { computeOf, encodePlan, outputLength, planOfVault } from '@scs/protocol/plan';
import { bandSubjects } from '@scs/protocol/rules';
import { joinRowBytes } from '@scs/protocol/task';
import { subjectsParquet, type OpenedSegment } from '@scs/proto';
import { addNumbers } from '../../combine.ts';
import { EnclaveFault } from '../../fault.ts';
import { fieldCount } from '../../join/side.ts';
import { fetchModule } from '../../read-leaf.ts';
import { parametersOf } from '../../round.ts';
import { taskPolicy } from '../../session.ts';
import { orScratchFull, subfolder, type ScratchFolder } from '../scratch.ts';
import type { OpenedSnapshot } from '../sealed-input.ts';
import type { VaultLink } from '../vault-link.ts';
import type { WorkItem } from '../work-queue.ts';
import { RangeFetcher } from './fetch-range.ts';
import type { ExactSum, RangeSum } from './tally.ts';

/** The executor hands in at most so many bytes of a join's rows at once. */
const MAX_ROUND_BYTES = 48 * 1024 * 1024;

/**
 * Subject counts are padded in this step. It is small, because a module can take a third of a
 * second for one subject.
 */
const SUBJECT_STEP = 16;
/**
 * Returns the number of subjects for which the time of a submitter's module is padded. Normally
 * that is `shareOfBand`, this run's share of the Vault's public size band. The share is too small
 * if the Vault has outgrown its band, and is zero for subjects who have revoked. The real number is
 * then rounded up, so that the time does not reveal it (B4).
 */
export const heldSubjects = (shareOfBand: number, subjects: number): number =>
  subjects <= shareOfBand ? shareOfBand : paddedCount(subjects, SUBJECT_STEP);

interface FetchedRange {
  readonly range: number;
  readonly folder: ScratchFolder;
  readonly segments: readonly OpenedSegment[];
}

/** Every method throws EnclaveFault if the executor fails, and otherwise as `VaultLink` does. */
export class RangeCounter {
  readonly vault: VaultLink;
  readonly opened: OpenedSnapshot;
  readonly #folder: ScratchFolder;
  readonly #fetcher: RangeFetcher;
  #program: Pick<WorkItem, 'module' | 'parameters'> | undefined;
  #linked: WorkItem['linked'];

  constructor(vault: VaultLink, opened: OpenedSnapshot, folder: ScratchFolder) {
    this.vault = vault;
    this.opened = opened;
    this.#folder = folder;
    this.#fetcher = new RangeFetcher(vault, opened.snapshot);
  }

  /** Counts the ranges that `claim` gives. It fetches the next range while it counts one. */
  async *ranges(claim: (until: AbortSignal) => Promise<number | undefined>): AsyncGenerator<RangeSum, void> {
    await this.#fetchProgram();
    const over = new AbortController();
    const until = AbortSignal.any([this.vault.session.signal, over.signal]);
    const fetchNext = async (): Promise<FetchedRange | undefined> => {
      const range = await claim(until);
      if (range === undefined) return undefined;
      const folder = await subfolder(this.#folder);
      return { range, folder, segments: await this.#fetcher.fetch(range, folder.path, until) };
    };
    let next = fetchNext();
    try {
      for (let fetched = await next; fetched; fetched = await next) {
        next = fetchNext();
        next.catch(() => undefined);
        yield await this.#countRange(fetched);
      }
    } finally {
      over.abort();
      const unused = await next.catch(() => undefined);
      await unused?.folder[Symbol.asyncDispose]();
    }
  }

  /**
   * Fetches the module and the model. They come from other parties, so they are checked before any
   * record.
   */
  async #fetchProgram(): Promise<void> {
    const { session, expected } = this.vault;
    if (!computeOf(expected.plan)) return;
    this.#program ??= {
      module: await fetchModule(session, expected.plan),
      parameters: await parametersOf(session, this.opened.input),
    };
  }

  async #countRange({ range, folder, segments }: FetchedRange): Promise<RangeSum> {
    await using _ = folder;
    const { snapshot, eligible } = this.opened;
    const { from, below } = snapshot.ranges[range]!;
    const subjects = eligible.ids(from, below);
    if (this.vault.expected.plan.kind === 'join')
      return { range, ...(await this.#joinRows(folder, segments, subjects)) };
    // A module's time is padded to that of the whole band, spread over the ranges (B4).
    const fraction = eligible.size === 0 ? 1 / snapshot.ranges.length : subjects.length / eligible.size;
    return { range, ...(await this.#run(folder, segments, subjects, Math.ceil(this.#bandSubjects() * fraction))) };
  }

  /** Computes the subjects' rows of a join, in as many rounds as their size needs. */
  async #joinRows(folder: ScratchFolder, segments: readonly OpenedSegment[], subjects: Uint32Array): Promise<ExactSum> {
    const { plan, vault } = this.vault.expected;
    const subjectsPerRound = Math.floor(MAX_ROUND_BYTES / joinRowBytes(fieldCount(plan, vault)));
    const rounds: ExactSum[] = [];
    for (let from = 0; from === 0 || from < subjects.length; from += subjectsPerRound)
      rounds.push(await this.#run(folder, segments, subjects.subarray(from, from + subjectsPerRound), 0));
    // The executor returns a join's rows in the field `features`.
    const rows = rounds.map(({ features }) => features);
    const cells = addNumbers(rounds.map((round) => round.cells));
    return { ...rounds[0]!, subjects, cells, features: rows.length === 1 ? rows[0]! : Buffer.concat(rows) };
  }

  /** Counts the subjects on their own, from records that the Vault takes out of the snapshot. */
  async subjects(subjects: Uint32Array): Promise<ExactSum> {
    await this.#fetchProgram();
    const records = await this.vault.readSubjects(this.opened.snapshot, subjects);
    await using folder = await subfolder(this.#folder);
    const path = join(folder.path, '0.parquet');
    await orScratchFull(writeFile(path, records, { mode: 0o400 }));
    if (this.vault.expected.plan.kind === 'join') return await this.#joinRows(folder, [{ path }], subjects);
    return await this.#run(folder, [{ path }], subjects, 0);
  }

  #bandSubjects(): number {
    const { session } = this.vault;
    const { sizeBand } = session.view.latest!.parts.find(({ vault }) => vault === session.subject)!;
    return bandSubjects(taskPolicy(session), sizeBand);
  }

  /** Hands the segments and the list of subjects to the executor, and returns its result. */
  async #run(
    folder: ScratchFolder,
    [first, ...later]: readonly OpenedSegment[],
    subjects: Uint32Array,
    shareOfBand: number,
  ): Promise<ExactSum> {
    const { session, expected } = this.vault;
    const { task, plan } = expected;
    const { signal } = session;
    this.#linked ??= await this.#fetcher.fetchLinked(this.#folder.path);
    session.enter('running');
    const eligible = join(folder.path, 'eligible.parquet');
    await rm(eligible, { force: true });
    await orScratchFull(writeFile(eligible, subjectsParquet(subjects), { mode: 0o400 }));
    const work: WorkItem = {
      task,
      submitter: session.view.latest!.spec.submitter,
      plan: encodePlan(planOfVault(plan, expected.vault)),
      snapshot: first!.path,
      laterSegments: later.map(({ path, removes = false }) => ({ path, removes })),
      linked: this.#linked,
      eligible,
      memoryLimitBytes: session.executorMemoryBytes,
      // A review has two periods, so work that only just fitted into one does not fail its replay.
      timeoutMs: taskPolicy(session).windows.executionMs * (session.role === 'review' ? 2 : 1),
      ...(this.#program && {
        ...this.#program,
        bandSubjects: this.#bandSubjects(),
        shareSubjects: heldSubjects(shareOfBand, subjects.length),
      }),
    };
    const result = await session.desk.offer(work, signal, this.vault.incidents);
    if (!result) throw signal.reason;
    if (result.kind === 'failed') throw new EnclaveFault(result.code, result.message);
    if (result.overran) session.countOverrun?.();
    const { cells, audience, features = new Uint8Array(), program } = result;
    if (cells.length !== outputLength(plan))
      throw new EnclaveFault('ExecutorFaulty', 'The executor handed in another number of cells than the plan has.');
    return { subjects, cells, audience, features, program };
  }
}

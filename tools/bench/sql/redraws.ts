/** Answers one question of files many times, by drawing noise again over the same exact sums. */
import { ignoring } from '@scs/client/core';
import { loadPostgres } from '@scs/client/postgres';
import {
  ask,
  type QuoteOptions,
  type ReportAnswer,
  type ReportQuote,
  type StatementResult,
  type TaskRunner,
} from '@scs/client/sql';
import type { Policy } from '@scs/protocol/governance';
import { clippedTruth, LocalGroup, Trial, type FileRecords } from '@scs/trial';
import { ExactSums } from './exact-sums.ts';

export interface Repeats {
  readonly runs: number;
  /** The runs share this many searches for bounds. Each new bound means reading the records again. */
  readonly searches?: number;
}

export class Redrawer {
  readonly group: LocalGroup;
  readonly #trial: Trial;

  /** With `copies`, each person of the files stands for so many. Every number of a Task is a sum over people. */
  constructor(sums: ExactSums, policy: Policy, copies = 1) {
    const { records, vaults } = sums;
    this.group = new LocalGroup({ catalogue: records.catalogue, policy, vaults }, async (task) =>
      (await sums.of(task)).map((number) => BigInt(copies) * number),
    );
    const enlarged = records.vaults().map((vault) => ({ ...vault, people: copies * vault.people }));
    this.#trial = new Trial({ ...records, vaults: () => enlarged }, policy);
  }

  quote(text: string, options: QuoteOptions): Promise<ReportQuote> {
    return this.#trial.quote({ text, name: 'statement' }, options);
  }

  /** A run that is refused as too noisy is left out of the result. */
  async answers({ preparation }: ReportQuote, { runs, searches = runs }: Repeats): Promise<ReportAnswer[]> {
    const postgres = await loadPostgres();
    // The seed includes `runs`, so that a long measurement never reuses the noise of the short
    // runs on which constants were tuned.
    const runnerOf = (run: number) => this.group.runner({ seed: `${run} of ${runs}`, noise: 'normal' });
    const answers: ReportAnswer[] = [];
    for (let run = 0; run < runs; run++) {
      const own = runnerOf(run);
      const runner = run < searches ? own : withSearchOf(runnerOf(run % searches), own);
      const answer = await ask(preparation, runner, postgres).catch(ignoring('AccuracyUnreachable'));
      if (answer) answers.push(answer);
    }
    return answers;
  }
}

const withSearchOf = (searching: TaskRunner, answering: TaskRunner): TaskRunner => ({
  stored: (report) => searching.stored(report),
  run: (request) => (request.purpose === 'answer' ? answering : searching).run(request),
});

export interface Redraw {
  readonly answer: ReportAnswer;
  /** The first statement's result, its truth, and its truth under this answer's bounds. */
  readonly result: StatementResult;
  readonly truth: StatementResult;
  readonly clipped: StatementResult;
}

/** The answers of a `Redrawer`, each beside SCS's own result without noise. */
export const redraws = async (
  records: FileRecords,
  policy: Policy,
  text: string,
  options: QuoteOptions,
  runs: number,
): Promise<Redraw[]> => {
  const redrawer = new Redrawer(new ExactSums(records), policy);
  const { group } = redrawer;
  const quote = await redrawer.quote(text, options);
  const { report } = quote.preparation;
  const [truth] = await group.truth(report, await loadPostgres());
  const draws: Redraw[] = [];
  for (const answer of await redrawer.answers(quote, { runs })) {
    const clipped = await clippedTruth({ group, report, answer }, 0);
    draws.push({ answer, result: answer.statements[0]!.result, truth: truth!, clipped });
  }
  return draws;
};

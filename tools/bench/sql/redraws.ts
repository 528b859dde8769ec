/** Answers one question of files many times, by drawing noise again over the same exact sums. */
import { ignoring } from '@scs/client/core';
import { loadPostgres } from '@scs/client/postgres';
import { ask, type QuoteOptions, type ReportAnswer, type StatementResult } from '@scs/client/sql';
import type { Policy } from '@scs/protocol/governance';
import { clippedTruth, LocalGroup, Trial, type TrialRecords } from '@scs/trial';

export interface Redraw {
  readonly answer: ReportAnswer;
  /** The first statement's result, its truth, and its truth under this answer's bounds. */
  readonly result: StatementResult;
  readonly truth: StatementResult;
  readonly clipped: StatementResult;
}

/** Each Vault must have one table. A run that is refused as too noisy is left out of the result. */
export const redraws = async (
  records: TrialRecords,
  policy: Policy,
  text: string,
  options: QuoteOptions,
  runs: number,
): Promise<Redraw[]> => {
  const postgres = await loadPostgres();
  const { preparation } = await new Trial(records, policy).quote({ text, name: 'statement' }, options);
  const { report } = preparation;
  return records.withSnapshots(report, async (snapshots) => {
    const vaults = records
      .vaults(report)
      .map(({ vault, tables }) => ({ vault, domain: tables[0]!, snapshot: snapshots.get(vault) }));
    const group = new LocalGroup({ catalogue: records.catalogue, policy, vaults });
    const [truth] = await group.truth(report, postgres);
    const draws: Redraw[] = [];
    for (let run = 0; run < runs; run++) {
      // The seed includes `runs`, so that a long measurement never reuses the noise of the short
      // runs on which constants were tuned.
      const runner = group.runner({ seed: `${run} of ${runs}`, noise: 'normal' });
      const answer = await ask(preparation, runner, postgres).catch(ignoring('AccuracyUnreachable'));
      if (!answer) continue;
      const clipped = await clippedTruth({ group, report, answer }, 0);
      draws.push({ answer, result: answer.statements[0]!.result, truth: truth!, clipped });
    }
    return draws;
  });
};

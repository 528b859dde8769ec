/**
 * A group without a cluster, keys or a chain (ADR 0095). It protects nothing and keeps no budget,
 * but each number comes from the code that a real group runs:
 *
 *   resolve.ts   the masters' rules check the plan, and fix its minimum and its noise
 *   exact.ts     each Vault's executor bounds and adds its people; for a join, the joiner does
 *   this file    each slice adds its noise, and the aggregator adds up and suppresses
 *
 * This asks one report 200 times. The records are read once for each bound that the draws choose.
 *
 *   using snapshot = await LocalSnapshot.open('/data/north.parquet');
 *   const vaults = [{ vault: 'north/main', domain: 'clinic.patient', snapshot }];
 *   const group = new LocalGroup({ catalogue, policy, vaults });
 *   const setting = group.settingOf(report);
 *   const truth = await group.truth(report, postgres);
 *   for (let seed = 1; seed <= 200; seed++) {
 *     const runner = group.runner({ seed });
 *     const answer = await ask(await prepare(report, budget, setting, runner), runner, postgres);
 *   }
 */
import { hash, randomUUID } from 'node:crypto';
import { noiseDraws, noiseSharesOf, roundedSums } from '@scs/protocol/plan';
import type { ReleasedTask, Setting, StatementResult, TaskRequest, TaskRunner } from '@scs/client/sql';
import type { Report } from '@scs/client/planner';
import type { Postgres } from '@scs/client/postgres';
import { addNumbers, combine, minShownCount, noisedOutput } from '@scs/enclave-sidecar';
import { exactKey, exactNumbers, zerosOf } from './exact.ts';
import { resolveTask, type LocalTask, type LocalTerms } from './resolve.ts';
import { taskFor, truthOf } from './truth.ts';

export interface RunnerOptions {
  /** Runners with the same seed draw the same noise. Without one, each runner draws its own. */
  readonly seed?: number | string;
  /** With false, people are still bounded and cells suppressed, and intervals keep their width. */
  readonly noise?: boolean;
  readonly now?: () => Date;
}

export interface LocalRunner extends TaskRunner {
  /** Every Task that was asked, oldest first. */
  readonly requests: readonly TaskRequest[];
}

/** Noise only adds, so the first Vault can stand in with the exact numbers of all. */
const withNoise = ({ plan, vaults }: LocalTask, exact: readonly bigint[], seed: string): readonly bigint[] => {
  const zeros = zerosOf(plan);
  const outputs = vaults.map(({ vault }, i) =>
    noisedOutput({ plan, vault, noiseSeed: hash('sha256', `${seed} ${i}`) }, i === 0 ? exact : zeros),
  );
  return roundedSums(plan, addNumbers(outputs.map(({ cells }) => cells)));
};

/** The facts of a release that tell its reader how noisy it is, and which cells it hides. */
const noiseFactsOf = ({ plan, vaults }: LocalTask): Pick<ReleasedTask, 'vaults' | 'noiseShares' | 'threshold'> => ({
  vaults: vaults.length,
  noiseShares: noiseSharesOf(
    plan,
    vaults.map(({ vault }) => vault),
  ),
  threshold: Number(minShownCount(plan)),
});

export class LocalGroup {
  readonly #terms: LocalTerms;
  readonly #exact = new Map<string, readonly bigint[]>();

  /** The caller closes the Vaults' snapshots. Several groups may share them. */
  constructor(terms: LocalTerms) {
    this.#terms = terms;
  }

  /** The noise and the minimum that this report's Tasks will have. Throws ScsError. */
  settingOf(report: Report): Setting {
    const aggregates = report.statements.flatMap((statement) => statement.aggregates).slice(0, 1);
    if (aggregates.length === 0) return { draws: 1, threshold: 1 };
    const facts = noiseFactsOf(taskFor(report, aggregates, this.#terms));
    return { draws: noiseDraws(facts), threshold: facts.threshold };
  }

  /**
   * Each statement's result as plain SQL gives it. A join still reads only the events that its rows
   * carry, and the result's `clipped` counts the people who had more. Throws ScsError.
   */
  truth(report: Report, postgres: Postgres): Promise<StatementResult[]> {
    return truthOf(report, this.#terms, postgres);
  }

  /** A submitter without earlier Tasks. It remembers its own, so asking again is free. */
  runner({ seed = randomUUID(), noise = true, now = () => new Date() }: RunnerOptions = {}): LocalRunner {
    const requests: TaskRequest[] = [];
    const releases: ReleasedTask[] = [];
    const run = async (request: TaskRequest): Promise<ReleasedTask> => {
      const name = `sql-${requests.push(request)}`;
      const task = resolveTask(request, this.#terms);
      const exact = await this.#exactNumbers(task);
      const sums = noise ? withNoise(task, exact, `${seed} ${name}`) : exact;
      const { numbers = [] } = combine(name, task.plan, sums, task.vaults.length);
      const release = {
        task: name,
        createdAt: now(),
        plan: request.plan,
        epsilon: request.epsilon,
        histograms: request.histograms,
        joined: task.plan.join?.vaults.map(({ vault }) => vault),
        numbers,
        ...noiseFactsOf(task),
      };
      releases.push(release);
      return release;
    };
    const stored = async () => releases.toReversed().map((release) => ({ ...release, open: async () => release }));
    return { requests, run, stored };
  }

  async #exactNumbers(task: LocalTask): Promise<readonly bigint[]> {
    const key = exactKey(task);
    const numbers = this.#exact.get(key) ?? (await exactNumbers(task));
    this.#exact.set(key, numbers);
    return numbers;
  }
}

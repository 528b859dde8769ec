/**
 * A group without a cluster, keys or a chain. It protects nothing and keeps no budget, but each number comes from the
 * code that a real group runs:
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
import { createHash, hash, randomUUID } from 'node:crypto';
import { rhoOfEpsilon } from '@scs/protocol/core';
import {
  hasClearSums,
  joinOf,
  minShownCount,
  noiseDraws,
  noiseSharesOf,
  reportLayoutOf,
  roundedSums,
} from '@scs/protocol/plan';
import { noisedVectors, readAnswers, type StatementAnswer } from '@scs/protocol/sql';
import {
  findingOf,
  findingOfKeys,
  withFinding,
  type ReleasedTask,
  type ReportAnswer,
  type Setting,
  type StatementResult,
  type TaskRequest,
  type TaskRunner,
} from '@scs/client/sql';
import { asksEachSite, findingsIn, preliminariesOf, type Report } from '@scs/client/planner';
import type { Postgres } from '@scs/client/postgres';
import { addNumbers, combine, noisedOutput } from '@scs/enclave-sidecar';
import { exactKey, exactNumbers, zerosOf } from './exact.ts';
import { resolveTask, type LocalTask, type LocalTerms } from './resolve.ts';
import { withTrueKeys } from './true-keys.ts';
import { taskFor, truthOf } from './truth.ts';

export interface RunnerOptions {
  /** Runners with the same seed draw the same noise. Without one, each runner draws its own. */
  readonly seed?: number | string;
  /**
   * With false, people are still bounded and cells suppressed, and intervals keep their width.
   * `normal` draws floats of the same variance, far faster than the slices' exact sampler.
   */
  readonly noise?: boolean | 'normal';
  readonly now?: () => Date;
}

type PlannedTask = Pick<TaskRequest, 'text' | 'plan' | 'epsilon' | 'only'>;

export interface LocalRunner extends TaskRunner {
  /** Every Task that was asked, oldest first. */
  readonly requests: readonly TaskRequest[];
}

/**
 * Adds each Vault's noise, as the slices do. Noise only adds, so the first Vault can stand in with
 * the exact numbers of all.
 */
export const withNoise = ({ plan, vaults }: LocalTask, exact: readonly bigint[], seed: string): readonly bigint[] => {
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

/** Gives `count` normal draws by their index. Each is the Box-Muller transform of 2 × 4 bytes. */
const seededNormals = (seed: string, count: number): ((index: number) => number) => {
  const bytes = createHash('shake256', { outputLength: 8 * count })
    .update(seed)
    .digest();
  const uniform = (at: number): number => (bytes.readUInt32LE(4 * at) + 0.5) / 2 ** 32;
  return (at) => Math.sqrt(-2 * Math.log(uniform(2 * at))) * Math.cos(2 * Math.PI * uniform(2 * at + 1));
};

/** Like `withNoise`, but draws floats, which is far faster. */
const withNormalNoise = (task: LocalTask, exact: readonly bigint[], seed: string, epsilon: bigint): bigint[] => {
  const draws = noiseDraws(noiseFactsOf(task));
  const normalAt = seededNormals(seed, exact.length);
  return noisedVectors(reportLayoutOf(task.plan)!, rhoOfEpsilon(epsilon)).flatMap(({ offset, size, variance }) => {
    const deviation = Math.sqrt(draws * Number(variance));
    const vector = exact.slice(offset, offset + size);
    return vector.map((number, i) => number + BigInt(Math.round(deviation * normalAt(offset + i))));
  });
};

/** The size of the cache of resolved Tasks. Draws that choose the same bounds ask the same Task. */
const KEPT_TASKS = 256;

/** Gives a Task's numbers before the noise. */
type AddingUp = (task: LocalTask) => Promise<readonly bigint[]>;

export class LocalGroup {
  readonly #terms: LocalTerms;
  readonly #addUp: AddingUp;
  readonly #exact = new Map<string, readonly bigint[]>();
  readonly #tasks = new Map<string, LocalTask>();

  /** The caller closes the Vaults' snapshots. Several groups may share them. A simulation gives its own `addUp`. */
  constructor(terms: LocalTerms, addUp: AddingUp = exactNumbers) {
    this.#terms = terms;
    this.#addUp = addUp;
  }

  /** The noise and the minimum that this report's Tasks will have. Throws ScsError. */
  settingOf(report: Report): Setting {
    const aggregates = report.statements.flatMap((statement) => statement.aggregates).slice(0, 1);
    if (aggregates.length === 0) return { draws: 1, threshold: 1 };
    const task = taskFor(report, aggregates, this.#terms);
    const facts = noiseFactsOf(task);
    const sites = { asked: task.vaults.map(({ vault }) => ({ vault })), quorum: facts.vaults, missing: [] };
    const setting = { draws: noiseDraws(facts), threshold: facts.threshold, hasCellLosses: true };
    return { ...setting, ...(asksEachSite(report) && { sites }) };
  }

  /**
   * Each statement's result without noise or bounds. A join still reads only the events that its
   * rows carry, and the result's `clipped` counts the people who had more. Give the noised `answer`
   * to compare with, so that both have the same keys of a free text. Throws ScsError.
   */
  async truth(report: Report, postgres: Postgres, answer?: ReportAnswer): Promise<StatementResult[]> {
    const planned = await this.withTrueFindings(report, postgres, answer);
    return truthOf(await withTrueKeys(planned, this.#terms, answer), this.#terms, postgres);
  }

  /** Answers the preliminary questions without noise, but keeps the cells that `answer` found. */
  async withTrueFindings(report: Report, postgres: Postgres, answer?: ReportAnswer): Promise<Report> {
    const [question] = preliminariesOf(report);
    if (!question) return report;
    if (question.statement.blocks[0]!.onlyTrims)
      return this.withTrueFindings(await withFinding(report, question.id, { rows: [] }), postgres, answer);
    const answered = question.purpose === 'keys' ? answer?.statements : undefined;
    const foundByAnswer = answered?.map(({ statement }) => findingsIn(statement.text)[question.id]).find(Boolean);
    const finding =
      foundByAnswer ??
      (question.ofSide
        ? findingOfKeys(await withTrueKeys(question.report, this.#terms))
        : findingOf(question, (await this.truth(question.report, postgres))[0]!));
    return this.withTrueFindings(await withFinding(report, question.id, finding), postgres, answer);
  }

  /** The report with the keys of free text that `answer` found. */
  withKeysOf(report: Report, answer: ReportAnswer): Promise<Report> {
    return withTrueKeys(report, this.#terms, answer);
  }

  /** A plan's sums under its bounds, with no noise and no minimum. Throws ScsError. */
  async exactAnswers(request: PlannedTask): Promise<readonly StatementAnswer[]> {
    const numbers = await this.#exactNumbers(this.#resolved(request));
    return readAnswers(request.plan, { epsilon: request.epsilon, vaults: 0, numbers });
  }

  /** A submitter without earlier Tasks. It remembers its own, so asking again is free. */
  runner({ seed = randomUUID(), noise = true, now = () => new Date() }: RunnerOptions = {}): LocalRunner {
    const requests: TaskRequest[] = [];
    const releases: ReleasedTask[] = [];
    const run = async (request: TaskRequest): Promise<ReleasedTask> => {
      requests.push(request);
      const name = `sql-${requests.length}`;
      const task = this.#resolved(request);
      const exact = await this.#exactNumbers(task);
      const addNoise = noise === 'normal' ? withNormalNoise : withNoise;
      const sums = noise ? addNoise(task, exact, `${seed} ${name}`, request.epsilon) : exact;
      const facts = noiseFactsOf(task);
      const { numbers = [] } = combine(name, task.plan, sums, facts.vaults, facts.noiseShares);
      const release = {
        task: name,
        createdAt: now(),
        plan: request.plan,
        epsilon: request.epsilon,
        histograms: request.histograms,
        ...(request.only && { only: request.only, chosen: request.only.join(', ') }),
        joined: joinOf(task.plan)?.vaults.map(({ vault }) => vault),
        numbers,
        recordCap: task.plan.recordCap,
        ...facts,
        // Exact numbers must not be shrunk.
        showsClearSums: noise !== false && hasClearSums(task.plan),
      };
      releases.push(release);
      return release;
    };
    const stored = async (report?: Report) =>
      releases
        .filter(({ only }) => only?.join() === report?.only?.join())
        .toReversed()
        .map((release) => ({ ...release, open: async () => release }));
    return { requests, run, stored };
  }

  #resolved(request: PlannedTask): LocalTask {
    const key = JSON.stringify([request.text, request.plan, String(request.epsilon), request.only]);
    const task = this.#tasks.get(key) ?? resolveTask(request, this.#terms);
    if (this.#tasks.size >= KEPT_TASKS) this.#tasks.clear();
    this.#tasks.set(key, task);
    return task;
  }

  async #exactNumbers(task: LocalTask): Promise<readonly bigint[]> {
    const key = exactKey(task);
    const numbers = this.#exact.get(key) ?? (await this.#addUp(task));
    this.#exact.set(key, numbers);
    return numbers;
  }
}

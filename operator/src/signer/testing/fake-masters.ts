/** Masters whose Tasks a test moves on. Like the real ones, they admit each signature once. */
import { ScsError } from '@scs/client/core';
import type { ImportCount } from '@scs/client/results';
import { API_VERSION, type Task, type TaskStatus } from '@scs/protocol/resources';
import { coverageFrom } from '@scs/protocol/task';
import { aTask } from '@scs/protocol/testing/task.ts';
import type { Clock } from '@scs/runtime';
import { costOf, type AppliedTask } from '../applied-task.ts';
import { signedTaskGone } from '../masters/group.ts';
import type { Masters, VerifiedAnswer } from '../masters/masters.ts';
import type { RunQuote } from '../masters/next-step.ts';
import type { Budget, Failure, QuestionRecord, Step, Warning } from '../records.ts';
import { epsilonAt, microRhoAt } from '../spending/ledger.ts';

const RESULT = { configMap: 'result', digest: '0'.repeat(64) };
export const RUNNING: TaskStatus = { state: 'dispatched' };
export const PROVISIONAL: TaskStatus = { state: 'awaiting_settlement', result: { ...RESULT, provisional: true } };
export const COMPLETED: TaskStatus = { state: 'completed', result: { ...RESULT, provisional: false } };
export const REJECTED: TaskStatus = { state: 'rejected', reason: 'BudgetExhausted' };

export const OUTAGE = {
  reason: 'QuorumUnreachable',
  message: 'birch has not answered.',
  isFree: true,
  isPassing: true,
  mayPass: true,
};

/** The submitter's budget for each year, in micro-rho. A default question takes a tenth. */
export const WHOLE = 1_000_000;
const LEAST_CHARGE = 20;

const SPEC = aTask().spec();
export const aSignedTask = (name: string, status?: TaskStatus): Task => ({
  apiVersion: API_VERSION,
  kind: 'Task',
  metadata: { name, namespace: 'submitter' },
  spec: SPEC,
  ...(status && { status }),
});

export class FakeMasters implements Masters {
  /** These two may throw, as those of `MemoryCluster`. */
  onRequest: (verb: keyof Masters) => unknown = () => undefined;
  onWrite: (verb: keyof Masters) => unknown = () => undefined;
  /** The names of the admitted Tasks, by signature. Each has cost money. */
  readonly paid = new Map<string, string>();
  readonly tasks = new Map<string, Task>();
  signatures = 0;
  /** Each new Task gets this status. */
  firstStatus = RUNNING;
  /** The certified cost of a Task that is deleted while it runs. */
  cancelled: Pick<Failure, 'isFree'> | undefined;
  /** The masters show this cause of a failure. */
  obstacle: ScsError | undefined;
  /** The micro-rho that the plugin has spent. */
  spentOutside = 0;
  planWarnings: Warning[] = [];
  warnings: Warning[] = [];
  coverage = coverageFrom(3, []);
  /** The import count of the only Vault. */
  imports: number | undefined;
  /** The failures that have a certificate, by their Task's name. */
  readonly certified = new Map<string, Omit<Failure, 'atMs'>>();
  /** One master shows these statuses in place of the true ones. */
  readonly lies = new Map<string, TaskStatus>();
  /** Every step that has arrived, with the Task that it was signed for. */
  readonly admitted: { readonly step: Step; readonly task: AppliedTask }[] = [];
  readonly #signedFor = new Map<string, AppliedTask>();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Gives every Task this status. */
  show(status: TaskStatus | undefined): void {
    for (const name of this.tasks.keys()) this.tasks.set(name, aSignedTask(name, status));
  }

  /** Ends a Task with a certified failure. */
  fail(failure = OUTAGE, name = this.admitted.at(-1)!.step.name): void {
    this.tasks.set(name, aSignedTask(name, { state: 'rejected', reason: failure.reason }));
    this.certified.set(name, failure);
  }

  budget(): Budget {
    const renewsAtMs = Date.UTC(new Date(this.#clock.now()).getUTCFullYear() + 1);
    const spent = this.admitted
      .filter(({ step }) => step.budget!.renewsAtMs === renewsAtMs && !this.certified.get(step.name)?.isFree)
      .reduce((sum, { step }) => sum + step.microRho, 0);
    return {
      usage: 'analytics',
      whole: WHOLE,
      left: WHOLE - spent - this.spentOutside,
      leastCharge: LEAST_CHARGE,
      renewsAtMs,
    };
  }

  async quote(task: AppliedTask, { maxMicroRho = Infinity }: Partial<QuestionRecord>): Promise<RunQuote> {
    const budget = this.budget();
    const { epsilon } = costOf(task);
    const percent = Number.parseFloat(Object(task.spec['privacy']).budget);
    const ofShare = percent ? (budget.whole * percent) / 100 : Math.min(maxMicroRho, budget.whole / 10);
    const microRho = Math.max(budget.leastCharge, epsilon ? microRhoAt(epsilon) : Math.floor(ofShare));
    return { microRho, budget, obstacle: this.obstacle };
  }

  /** A sum takes two steps, of which the first finds its bounds. */
  async sign(task: AppliedTask, { name, id, steps, maxMicroRho, attempt = 1 }: QuestionRecord): Promise<Step> {
    this.onRequest('sign');
    const answers = steps.length > 0 || !String(task.spec['sql']).includes('sum(');
    const signature = `signature-${++this.signatures}`;
    this.#signedFor.set(signature, task);
    const { microRho: whole, budget } = await this.quote(task, { maxMicroRho });
    const microRho = answers ? whole - (steps[0]?.microRho ?? 0) : Math.floor(whole / 5);
    return {
      maxFee: '1',
      epsilon: epsilonAt(microRho),
      microRho,
      budget,
      ...(!answers && { quote: { maxFee: '2', microRho: whole } }),
      name: `${name}-${id.slice(0, 4)}-${attempt}-${answers ? 'answer' : 'bounds'}`,
      answers,
      signature,
      signedAtMs: this.#clock.now(),
      chargedBefore: '0',
      warnings: this.planWarnings,
      unsent: signature,
    };
  }

  async send(step: Step): Promise<string | undefined> {
    this.onRequest('send');
    const { name, signature } = step;
    if (!this.paid.has(signature)) this.admitted.push({ step, task: this.#signedFor.get(signature)! });
    const status = this.paid.has(signature) ? REJECTED : this.firstStatus;
    this.paid.set(signature, name);
    const isNew = !this.tasks.has(name);
    if (isNew) this.tasks.set(name, aSignedTask(name, status));
    this.onWrite('send');
    return isNew ? `uid-of-${name}` : undefined;
  }

  async find({ name }: Step): Promise<Task | undefined> {
    this.onRequest('find');
    const task = this.tasks.get(name);
    return task && aSignedTask(name, this.lies.get(name) ?? task.status);
  }

  async runs({ id }: QuestionRecord): Promise<Task[]> {
    this.onRequest('runs');
    return this.admitted.flatMap(({ step: { name, signedAtMs } }) => {
      const task = name.includes(`-${id.slice(0, 4)}-`) && this.tasks.get(name);
      if (!task) return [];
      const metadata = { ...task.metadata, creationTimestamp: new Date(signedAtMs).toISOString() };
      return { ...aSignedTask(name, this.lies.get(name) ?? task.status), metadata };
    });
  }

  async failure({ metadata: { name } }: Task): Promise<Failure | undefined> {
    const failure = this.lies.has(name) ? undefined : this.certified.get(name);
    return failure && { ...failure, atMs: this.#clock.now() };
  }

  async cancellation({ name }: Pick<Step, 'name'>): Promise<Failure | undefined> {
    const failure = this.certified.get(name);
    return failure?.reason === 'Cancelled' ? { ...failure, atMs: 0 } : undefined;
  }

  /** The answer is the state in which it was read, and its Task's name. */
  async answer(step: Step): Promise<VerifiedAnswer> {
    this.onRequest('answer');
    const signed = this.tasks.get(step.name);
    if (!signed) throw signedTaskGone(step);
    if (!signed.status?.result || this.lies.has(step.name)) throw new ScsError('ResultUnverified', 'It fails.');
    const answer = { files: { 'result.csv': signed.status.state!, task: step.name }, warnings: this.warnings };
    const isFinal = await this.isFinal(step);
    const imports = { domains: ['retail.purchase'], importCounts: this.#importCounts() };
    return {
      signed,
      answer,
      isFinal,
      imports,
      coverage: this.coverage,
      microRho: step.microRho,
      budget: this.budget(),
    };
  }

  async importCounts(): Promise<ImportCount[]> {
    this.onRequest('importCounts');
    return this.#importCounts();
  }

  #importCounts(): ImportCount[] {
    return [{ vault: 'alder/shoppers', imports: this.imports }];
  }

  async isFinal({ name }: Pick<Step, 'name'>): Promise<boolean> {
    return this.tasks.get(name)?.status?.state === 'completed';
  }

  async delete({ metadata }: Task): Promise<void> {
    this.onRequest('delete');
    if (this.cancelled && this.tasks.get(metadata.name)?.status?.state === RUNNING.state)
      this.certified.set(metadata.name, { ...OUTAGE, reason: 'Cancelled', ...this.cancelled });
    this.tasks.delete(metadata.name);
    this.onWrite('delete');
  }
}

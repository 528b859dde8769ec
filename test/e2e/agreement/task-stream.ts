/** A steady stream of small tasks: when one ends, the next is submitted. A watch follows each. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { ensureKubectl } from '../../../tools/cluster/cluster.ts';
import { campaign, submit, type DemoScenario } from '../../../tools/demo/scenario.ts';

const NAMESPACE = 'roastery';
const ENDED = new Set(['completed', 'rejected', 'timed_out']);
const ANSWERED = new Set(['awaiting_settlement', 'completed']);
/** A small epsilon: budgets and escrow hold hundreds of them. */
const small = () =>
  campaign((spec) => {
    spec.privacy.epsilon = '0.02';
    spec.usage = 'analytics';
    spec.maxFee = '4';
  });

export class TaskStream {
  readonly #scenario: DemoScenario;
  readonly #watch: ChildProcess;
  readonly #states = new Map<string, string>();
  readonly #waiting = new Set<() => void>();
  /** Names in the order of their submission. */
  readonly submitted: string[] = [];
  /** Tasks that could not be submitted, or ended without a result. */
  readonly failures: string[] = [];
  #workers: Promise<unknown> = Promise.resolve();
  #stopping = false;

  private constructor(scenario: DemoScenario, watch: ChildProcess) {
    this.#scenario = scenario;
    this.#watch = watch;
    if (watch.stdout) createInterface({ input: watch.stdout }).on('line', (line) => this.#heard(line));
  }
  /** Keeps `inFlight` tasks under way until `stop`. */
  static async start(scenario: DemoScenario, inFlight: number): Promise<TaskStream> {
    const format = 'jsonpath={.metadata.name} {.status.state}{"\\n"}';
    const watch = spawn(await ensureKubectl(), ['get', 'tasks', '-n', NAMESPACE, '--watch', '-o', format], {
      env: { ...process.env, KUBECONFIG: scenario.kubeconfig },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const stream = new TaskStream(scenario, watch);
    stream.#workers = Promise.all(Array.from({ length: inFlight }, () => stream.#work()));
    stream.#workers.catch(() => undefined); // `finish` and any waiting caller report the error.
    return stream;
  }

  #heard(line: string): void {
    const [name = '', state = ''] = line.split(' ');
    if (!this.submitted.includes(name)) return;
    this.#states.set(name, state);
    if (ENDED.has(state) && state !== 'completed') this.failures.push(`${name} is ${state}`);
    for (const wake of this.#waiting) wake();
  }
  async #work(): Promise<void> {
    while (!this.#stopping) {
      const name = await this.#submit();
      await this.#until(() => ENDED.has(this.#states.get(name) ?? ''));
    }
  }
  async #submit(): Promise<string> {
    const name = `stream-${String(this.submitted.length).padStart(3, '0')}`;
    this.submitted.push(name);
    const { code, stderr } = await submit(this.#scenario, name, small());
    if (code !== 0) this.failures.push(`${name}: ${stderr}`);
    return name;
  }
  #until(holds: () => boolean): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const look = (): void => {
      if (this.failures.length > 0) reject(new Error(this.failures.join('\n')));
      else if (holds()) resolve();
      else return;
      this.#waiting.delete(look);
    };
    this.#waiting.add(look);
    look();
    return promise;
  }

  /** Submits an extra task, and returns its name once it has a result. */
  async answered(): Promise<string> {
    const name = await this.#submit();
    await this.#until(() => ANSWERED.has(this.#states.get(name) ?? ''));
    return name;
  }
  /** Submits an extra task, which the caller keeps from advancing past dispatch. */
  async dispatched(): Promise<string> {
    const name = await this.#submit();
    await this.#until(() => this.#states.get(name) === 'dispatched');
    return name;
  }
  /** Stops submitting, and waits until every task has ended. */
  async finish(): Promise<void> {
    this.#stopping = true;
    await this.#workers;
    await this.#until(() => this.submitted.every((name) => ENDED.has(this.#states.get(name) ?? '')));
  }
  /** Stops without waiting for the tasks. */
  async stop(): Promise<void> {
    this.#stopping = true;
    if (this.#watch.exitCode !== null) return;
    const gone = once(this.#watch, 'exit');
    this.#watch.kill();
    await gone;
  }
}

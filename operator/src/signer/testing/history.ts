/**
 * A signer in a seeded history. Its promises are judged from what the masters admitted and what the
 * cluster shows. The signer's records are never read.
 */
import { assert } from 'vitest';
import { ScsError } from '@scs/client/core';
import { DAY_MS } from '@scs/protocol/core';
import { ApiError } from '../../kube/errors.ts';
import { seeded } from '@scs/runtime/testing/random.ts';
import type { AppliedTask } from '../applied-task.ts';
import type { Step } from '../records.ts';
import { aSignedTask, WHOLE, type OUTAGE, type RUNNING } from './fake-masters.ts';
import { SHORT, TestSigner } from './test-signer.ts';

export const NAMES = ['a', 'b', 'c'];
const QUESTIONS = [
  { ...SHORT, sql: 'count(x)' },
  { ...SHORT, sql: 'sum(x)' },
  { ...SHORT, sql: 'count(y)', privacy: { epsilon: '0.5' } },
  { ...SHORT, sql: 'sum(y)', privacy: { epsilon: '0.1' } },
];
/** Each step costs 1 SYM. */
const FEE_PER_DAY = 7;
const dayOf = (ms: number): number => Math.floor(ms / DAY_MS);
const questionOf = ({ metadata, spec }: AppliedTask): string => `${metadata.name} ${String(spec['sql'])}`;
export const versionOf = ({ metadata }: AppliedTask): string => `${metadata.uid} ${metadata.generation}`;

export class History {
  readonly signer = new TestSigner({ SCS_MAX_EPSILON_PER_DAY: undefined, SCS_MAX_FEE_PER_DAY: String(FEE_PER_DAY) });
  readonly masters = this.signer.masters;
  /** The generations that listed users wrote. */
  readonly listed = new Set<string>();
  /** The true time of each signature. */
  readonly #signedAt = new Map<string, number>();
  /** The day from which a question's added schedule counts. It is Infinity until the Task is Ready with it. */
  readonly #addedOn = new Map<string, number>();
  readonly #random: () => number;

  constructor(seed: number) {
    this.#random = seeded(seed);
  }

  get nowMs(): number {
    return this.signer.clock.now() - this.signer.skewMs;
  }

  pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.#random() * items.length)]!;
  }

  write(): AppliedTask {
    const name = this.pick(NAMES);
    const spec = { ...this.pick(QUESTIONS), schedule: this.pick([undefined, '@daily', '0 0 * * *']) };
    if (spec.schedule === undefined) this.#addedOn.set(`${name} ${spec.sql}`, Infinity);
    return this.signer.task(name) ? this.signer.edit(spec, name) : this.signer.apply(spec, name);
  }

  inState(state: string): string[] {
    return [...this.masters.tasks].filter(([, { status }]) => status?.state === state).map(([name]) => name);
  }

  move(state: string, status: typeof RUNNING): void {
    for (const name of this.inState(state)) this.masters.tasks.set(name, aSignedTask(name, status));
  }

  fail(state: string, failure: typeof OUTAGE): void {
    const name = this.pick(this.inState(state));
    if (name) this.masters.fail(failure, name);
  }

  setSkew(skewMs: number): void {
    this.signer.clock.stepCivil(skewMs - this.signer.skewMs);
    this.signer.skewMs = skewMs;
  }

  /** A crash fails every request from some point on, after or before that request's effect. */
  async reconcile(name: string, fault?: 'crash' | 'outage'): Promise<void> {
    const { signer, masters } = this;
    let left = fault === 'crash' ? Math.floor(this.#random() * 25) : Infinity;
    const cutOff = (): void => {
      if (left-- <= 0) throw new ApiError('Network', 0, 'no answer');
    };
    signer.onWrite = cutOff;
    signer.onRequest = (request) => {
      cutOff();
      if (fault === 'outage' && request.endsWith(' step')) throw new ScsError('ClusterUnreachable', 'No answer.');
      if (request === 'sign step') this.#signedAt.set(`signature-${masters.signatures + 1}`, this.nowMs);
    };
    const before = new Map(masters.tasks);
    await signer.reconcile(name).catch((error: unknown) => {
      if (!fault) throw error;
    });
    left = Infinity;
    if (fault === 'crash') signer.restart();
    else this.#checkReady(name, fault === 'outage');

    for (const { step, task } of masters.admitted) {
      const state = !masters.tasks.has(step.name) && before.get(step.name)?.status?.state;
      if (!state || signer.task(name)?.metadata.uid !== task.metadata.uid) continue;
      assert.isTrue(masters.certified.get(step.name)?.isFree, 'only free tries are pruned');
      assert.notStrictEqual(this.#runsOf(task).at(-1)?.step, step, 'the last run stays');
    }
  }

  #runsOf(asked: AppliedTask) {
    return this.masters.admitted.filter(({ task }) => questionOf(task) === questionOf(asked));
  }

  #checkReady(name: string, isBlind: boolean): void {
    const { signer, masters } = this;
    assert.notInclude(signer.shown(name), 'SignerFailed');
    if (!signer.shown(name).startsWith('Ready')) return;
    const task = signer.task(name)!;
    const runs = this.#runsOf(task).map(({ step }) => step);
    const source = runs.find((step) => step.answers && step.name === signer.answer(name, 'task'));
    assert.isDefined(source, 'the Secret answers the present spec');
    assert.strictEqual(signer.answer(name), task.status?.state, 'the Secret is as the signer wrote it');
    const canSee = (signed: string): boolean => !isBlind && !masters.lies.has(signed) && masters.tasks.has(signed);
    for (const step of [source!, runs.at(-1)!])
      assert.strictEqual(canSee(step.name) && masters.certified.has(step.name), false, 'no failure is hidden');
    if (task.spec['schedule'] === undefined || signer.skewMs !== 0) return;
    const today = dayOf(this.nowMs);
    const addedOn = Math.min(today, this.#addedOn.get(questionOf(task)) ?? 0);
    this.#addedOn.set(questionOf(task), addedOn);
    const askedOn = dayOf(this.#signedAt.get(runs.at(-1)!.signature)!);
    assert.strictEqual(Math.max(askedOn, addedOn), today, 'the due run has begun');
  }

  checkPayments(): void {
    const { admitted, certified } = this.masters;
    for (const { task } of admitted) assert.include(this.listed, versionOf(task), 'a listed user asked');
    // A sum's answer belongs to the day of its bounds, which has fixed its `current_date`.
    const firstOfRun = (step: Step, task: AppliedTask): Step => {
      const steps = this.#runsOf(task).map((one) => one.step);
      return steps.slice(0, steps.indexOf(step) + 1).findLast(({ answers }) => !answers) ?? step;
    };
    const paid = admitted
      .filter(({ step }) => !certified.get(step.name)?.isFree)
      .map(({ step, task }) => ({
        key: `${questionOf(task)} ${step.answers}`,
        isFirstStep: !step.answers || !questionOf(task).includes('sum('),
        isScheduled: task.spec['schedule'] !== undefined,
        atMs: this.#signedAt.get(step.signature)!,
        runDay: dayOf(this.#signedAt.get(firstOfRun(step, task).signature)!),
        microRho: step.microRho!,
      }))
      .toSorted((a, b) => a.atMs - b.atMs);
    const total = (some: typeof paid): number => some.reduce((sum, { microRho }) => sum + microRho, 0);
    for (const [index, { key, isScheduled, isFirstStep, atMs, runDay }] of paid.entries()) {
      const earlier = paid.slice(0, index);
      const same = earlier.filter((one) => one.key === key && (!isScheduled || one.runDay === runDay));
      // A run that a schedule began is finished even if the schedule is removed.
      const wasBegun =
        !isScheduled && admitted.some(({ task }) => key.startsWith(questionOf(task)) && task.spec['schedule']);
      assert.deepEqual(
        same.filter((one) => !wasBegun || one.runDay === runDay),
        [],
        'nothing is paid twice',
      );
      const day = earlier.filter((one) => one.atMs > atMs - DAY_MS);
      assert.isBelow(day.length, FEE_PER_DAY, "the day's fees");
      if (isFirstStep && !isScheduled) assert.isBelow(total(day), WHOLE / 4, "the day's quarter");
    }
    assert.isAtMost(total(paid.filter(({ isScheduled }) => isScheduled)), WHOLE / 2, "the schedules' half");
  }
}

/**
 * The executor's main loop. It asks the enclave sidecar for work, runs it, and returns exact cells,
 * as often as the sidecar asks. It holds no key and can reach only its socket and scratch volume.
 * The pod ends when it exits, so it waits for the sidecar's reply.
 */
import { status } from '@grpc/grpc-js';
import type { Enclave, GrpcClient, Work } from '@scs/proto';
import { unlessMalformed } from '@scs/protocol/core';
import { backoffMs, logIfSlow, type Logger } from '@scs/runtime';
import { decodePlan, type Plan } from '@scs/protocol/plan';
import { failed, type ExecutorFault, type ExecutorOutcome } from './fault.ts';
import { realTimer, type Timer } from './locked-database.ts';
import type { OnOverrun } from './release-time.ts';
import type { PlanResult, PlanRunner } from './run-plan.ts';

export interface ExecutorPorts {
  readonly enclave: Pick<GrpcClient<typeof Enclave>, 'getWork' | 'finish' | 'fail' | 'withdrawn' | 'reportOverrun'>;
  readonly plans: Pick<PlanRunner, 'prepare' | 'run'>;
  /** Resolves after the time, or at once when stopped. */
  readonly sleep: (ms: number) => Promise<void>;
  readonly stopped: () => boolean;
  readonly log: Logger;
  /** The SHA3-256 digest of this program, in hex. */
  readonly program: string;
}
export type ExecutorEnding =
  | { readonly code: 'Released' | 'AlreadyReleased' | 'Stopped' }
  | { readonly code: 'Failed'; readonly fault: ExecutorFault | { readonly code: string; readonly message: string } };

/**
 * The timeout of a call to the sidecar is longer than any task. A lost connection fails at once.
 */
const LONG_TIMEOUT = { timeoutMs: 2 * 86_400_000 };
const RETRY_BACKOFF = { baseMs: 200, capMs: 5_000 };
const MAX_MEMORY_BYTES = 64 * 1024 ** 3;

const statusOf = (error: unknown): unknown =>
  typeof error === 'object' && error !== null && 'code' in error ? error.code : undefined;

/** Returns undefined for a malformed plan. */
type ReadPlan = (work: Work) => Plan | undefined;

/** Gives the same object for the same bytes, so that a task's ranges share one compiled plan. */
const planReader = (): ReadPlan => {
  let last: { readonly bytes: Uint8Array; readonly plan: Plan | undefined } | undefined;
  return ({ plan: bytes }) => {
    if (!last || Buffer.compare(last.bytes, bytes) !== 0)
      last = { bytes, plan: unlessMalformed(() => decodePlan(bytes)) };
    return last.plan;
  };
};

const evaluate = async (
  work: Work,
  plan: Plan | undefined,
  { plans }: ExecutorPorts,
  timer: Timer,
  onOverrun: OnOverrun,
): Promise<ExecutorOutcome<PlanResult>> => {
  if (!plan) return failed('PlanUnfit', 'The plan is not in its one canonical form.');
  const memoryBytes = Number(work.memoryLimitBytes);
  if (!(memoryBytes > 0 && memoryBytes <= MAX_MEMORY_BYTES) || work.timeoutMs === 0)
    return failed('PlanUnfit', 'The limits are out of bounds.');
  return plans.run(plan, work, { memoryBytes, timeoutMs: work.timeoutMs }, timer, onOverrun);
};

const reportOverrun = async ({ task, round }: Work, { enclave, log }: ExecutorPorts): Promise<void> => {
  try {
    await enclave.reportOverrun({ round }, LONG_TIMEOUT);
  } catch (error) {
    log.warn({ task, status: statusOf(error) }, 'the sidecar did not take the report of an overrun');
  }
};

interface WithdrawalWatch {
  /** This timer also fires when the work is withdrawn, so the query stops at once. */
  readonly timer: Timer;
  readonly isWithdrawn: () => boolean;
  readonly stop: () => void;
}

/** Keeps a call to the sidecar open, which it answers when it withdraws the work. */
const watchForWithdrawal = ({ round }: Work, { enclave, log }: ExecutorPorts): WithdrawalWatch => {
  const stopped = new AbortController();
  const withdrawn = new AbortController();
  const onAnswer = (): void => {
    if (!stopped.signal.aborted) withdrawn.abort();
  };
  const onError = (error: unknown): void => {
    if (stopped.signal.aborted) return;
    log.warn({ status: statusOf(error) }, 'the sidecar does not say whether the work is wanted');
  };
  enclave.withdrawn({ round }, { ...LONG_TIMEOUT, signal: stopped.signal }).then(onAnswer, onError);
  const timer: Timer = (ms, fire) => {
    const cancelTimer = realTimer(ms, fire);
    if (withdrawn.signal.aborted) fire();
    withdrawn.signal.addEventListener('abort', fire, { once: true });
    return () => {
      cancelTimer();
      withdrawn.signal.removeEventListener('abort', fire);
    };
  };
  return { timer, isWithdrawn: () => withdrawn.signal.aborted, stop: () => stopped.abort() };
};

/** Sends the result or the fault to the sidecar, and returns its reply. */
const handIn = (
  { round }: Work,
  { enclave, program }: ExecutorPorts,
  outcome: ExecutorOutcome<PlanResult>,
  overran: boolean,
): Promise<{ readonly released: boolean; readonly code: string; readonly message: string }> => {
  if (!outcome.ok) return enclave.fail({ ...outcome.fault, round }, LONG_TIMEOUT);
  const result = outcome.value;
  return enclave.finish({ ...result, cells: result.cells.map(String), program, round, overran }, LONG_TIMEOUT);
};

/** Runs one round. Returns undefined if another is needed. gRPC errors propagate. */
const runRound = async (ports: ExecutorPorts, readPlan: ReadPlan): Promise<ExecutorEnding | undefined> => {
  void ports.plans.prepare();
  const work = await ports.enclave.getWork({ readsLaterSegments: true }, LONG_TIMEOUT);
  ports.log.info({ task: work.task }, 'work received');

  const plan = readPlan(work);
  const watch = watchForWithdrawal(work, ports);
  const begun = performance.now();
  let overran = false;
  let overrunReport: Promise<void> | undefined;
  const onOverrun: OnOverrun = (cause) => {
    overran = true;
    if (cause === 'work') overrunReport = reportOverrun(work, ports);
  };
  const outcome = await evaluate(work, plan, ports, watch.timer, onOverrun).finally(watch.stop);
  await overrunReport;
  logIfSlow(ports.log, 'query', performance.now() - begun);
  if (watch.isWithdrawn()) {
    ports.log.info({ task: work.task }, 'the work was withdrawn');
    return undefined;
  }
  if (overran) ports.log.warn({ task: work.task, code: 'Overrun' }, 'the plan took longer than its padded time');
  if (!outcome.ok) ports.log.warn({ task: work.task, code: outcome.fault.code }, 'the plan gave no answer');

  const reply = await handIn(work, ports, outcome, overran);
  if (reply.released) return { code: 'Released' };
  if (reply.code === 'RunAgain') return undefined;
  return { code: 'Failed', fault: outcome.ok ? { code: reply.code, message: reply.message } : outcome.fault };
};

/** Works until the sidecar needs nothing more. A restarted sidecar offers the work again. */
export const workUntilReleased = async (ports: ExecutorPorts): Promise<ExecutorEnding> => {
  const readPlan = planReader();
  let failures = 0;
  while (!ports.stopped()) {
    try {
      const ending = await runRound(ports, readPlan);
      if (ending) return ending;
      failures = 0;
    } catch (error) {
      if (statusOf(error) === status.ALREADY_EXISTS) return { code: 'AlreadyReleased' };
      failures++;
      if (failures === 1)
        ports.log.warn({ status: statusOf(error) }, 'the enclave sidecar does not answer; trying again');
      await ports.sleep(backoffMs(failures, RETRY_BACKOFF));
    }
  }
  return { code: 'Stopped' };
};

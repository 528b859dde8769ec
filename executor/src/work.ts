/**
 * The executor's main loop. It asks the enclave sidecar for work, runs it, and returns exact cells,
 * as often as the sidecar asks. It holds no key and can reach only its socket and scratch volume.
 * The pod ends when it exits, so it waits for the sidecar's reply.
 */
import { status } from '@grpc/grpc-js';
import type { Enclave, GrpcClient, Work } from '@scs/proto';
import { decodeCanonical, unlessMalformed } from '@scs/protocol/core';
import { backoffMs, logIfSlow, type Logger } from '@scs/runtime';
import { Plan } from '@scs/protocol/plan';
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

const evaluate = async (
  work: Work,
  { plans }: ExecutorPorts,
  timer: Timer,
  onOverrun: OnOverrun,
): Promise<ExecutorOutcome<PlanResult>> => {
  const plan = unlessMalformed(() => Plan.parse(decodeCanonical(work.plan)));
  if (!plan) return failed('PlanUnfit', 'The plan is not in its one canonical form.');
  const memoryBytes = Number(work.memoryLimitBytes);
  if (!(memoryBytes > 0 && memoryBytes <= MAX_MEMORY_BYTES) || work.timeoutMs === 0)
    return failed('PlanUnfit', 'The limits are out of bounds.');
  return plans.run(plan, work, { memoryBytes, timeoutMs: work.timeoutMs }, timer, onOverrun);
};

const reportOverrun = async ({ task, round: number }: Work, { enclave, log }: ExecutorPorts): Promise<void> => {
  try {
    await enclave.reportOverrun({ round: number }, LONG_TIMEOUT);
  } catch (error) {
    log.warn({ task, status: statusOf(error) }, 'the sidecar did not take the report of an overrun');
  }
};

/** Returns a timer that also fires when the work is withdrawn, so the query stops at once. */
const whileWanted = ({ round: number }: Work, { enclave, log }: ExecutorPorts) => {
  const done = new AbortController();
  const withdrawn = new AbortController();
  enclave.withdrawn({ round: number }, { ...LONG_TIMEOUT, signal: done.signal }).then(
    () => done.signal.aborted || withdrawn.abort(),
    (error: unknown) =>
      done.signal.aborted ||
      log.warn({ status: statusOf(error) }, 'the sidecar does not say whether the work is wanted'),
  );
  const timer: Timer = (ms, fire) => {
    const cancelTimer = realTimer(ms, fire);
    if (withdrawn.signal.aborted) fire();
    withdrawn.signal.addEventListener('abort', fire, { once: true });
    return () => {
      cancelTimer();
      withdrawn.signal.removeEventListener('abort', fire);
    };
  };
  return { timer, over: () => withdrawn.signal.aborted, done: () => done.abort() };
};

/** Runs one round. Returns undefined if another is needed. gRPC errors propagate. */
const round = async (ports: ExecutorPorts): Promise<ExecutorEnding | undefined> => {
  void ports.plans.prepare();
  const work = await ports.enclave.getWork({ readsLaterSegments: true }, LONG_TIMEOUT);
  ports.log.info({ task: work.task }, 'work received');
  const wanted = whileWanted(work, ports);
  const begun = performance.now();
  let overran = false;
  let reported: Promise<void> | undefined;
  const outcome = await evaluate(work, ports, wanted.timer, (cause) => {
    overran = true;
    if (cause === 'work') reported = reportOverrun(work, ports);
  }).finally(wanted.done);
  await reported;
  logIfSlow(ports.log, 'query', performance.now() - begun);
  if (wanted.over()) {
    ports.log.info({ task: work.task }, 'the work was withdrawn');
    return undefined;
  }
  if (overran) ports.log.warn({ task: work.task, code: 'Overrun' }, 'the plan took longer than its padded time');
  if (!outcome.ok) ports.log.warn({ task: work.task, code: outcome.fault.code }, 'the plan gave no answer');
  const { enclave, program } = ports;
  const finish = (result: PlanResult) =>
    enclave.finish({ ...result, cells: result.cells.map(String), program, round: work.round, overran }, LONG_TIMEOUT);
  const fail = (fault: ExecutorFault) => enclave.fail({ ...fault, round: work.round }, LONG_TIMEOUT);
  const reply = await (outcome.ok ? finish(outcome.value) : fail(outcome.fault));
  if (reply.released) return { code: 'Released' };
  if (reply.code === 'RunAgain') return undefined;
  return { code: 'Failed', fault: outcome.ok ? { code: reply.code, message: reply.message } : outcome.fault };
};

/** Works until the sidecar needs nothing more. A restarted sidecar offers the work again. */
export const workUntilReleased = async (ports: ExecutorPorts): Promise<ExecutorEnding> => {
  for (let failures = 0; !ports.stopped();) {
    try {
      const ending = await round(ports);
      if (ending) return ending;
      failures = 0;
    } catch (error) {
      if (statusOf(error) === status.ALREADY_EXISTS) return { code: 'AlreadyReleased' };
      if (++failures === 1)
        ports.log.warn({ status: statusOf(error) }, 'the enclave sidecar does not answer; trying again');
      await ports.sleep(backoffMs(failures, RETRY_BACKOFF));
    }
  }
  return { code: 'Stopped' };
};

/**
 * A kill takes three runs: the tests fail with the mutant, pass without it, and fail with it again.
 * One failure alone may come from load, or from state that an earlier mutant left in the worker.
 */
import type { Outcome, Run, Runner } from './runner.ts';

const CONTROL_SECONDS = 30;

const confirm = async (runner: Runner, run: Run): Promise<Outcome | undefined> => {
  const { mutant: _, ...withoutMutant } = run;
  const control = await runner.run({ ...withoutMutant, expectedSeconds: CONTROL_SECONDS });
  if (!control.passed) return undefined;
  // The limit follows the control's time, so it grows with the machine's load.
  const outcome = await runner.run({ ...run, expectedSeconds: control.seconds });
  return outcome.passed ? undefined : outcome;
};

/** Returns the confirmed failure, if the run has one. */
export const tryToKill = async (runner: Runner, run: Run): Promise<Outcome | undefined> => {
  const { passed, failedTest } = await runner.run(run);
  if (passed) return undefined;
  const kill = await confirm(runner, failedTest ? { ...run, testIds: [failedTest] } : run);
  if (kill) return kill;
  // A worker's first imports can use up a run's time. A restart would only repeat them.
  const again = await runner.run(run);
  if (again.passed) return undefined;
  // The worker may be spoilt, or the test may need those before it.
  runner.restart();
  const { testIds: _, ...wholeFile } = run;
  return confirm(runner, { ...wholeFile, inNewProcess: true });
};

/**
 * DuckDB frees a result only when V8 collects the small object that stands for it, and V8 does not
 * know what that object weighs. Left alone, the results of many ranges would fill the pod's memory.
 */
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

export const collectResults = async (): Promise<void> => {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc()');
  // Native finalizers run in the next turn.
  await setImmediate();
};

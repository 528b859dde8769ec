/** The time and memory that one statement may take (docs/design/planner.md, "Limits of computing"). */
import { createContext, Script, type Context } from 'node:vm';
import { ScsError } from '../errors.ts';

const DEFAULTS = { SCS_SQL_SECONDS: 120, SCS_SQL_MIB: 256 };
/** The longest timeout that node:vm takes. */
const MAX_TIMEOUT_MS = 2 ** 32 - 1;

const limitOf = (variable: keyof typeof DEFAULTS): number => {
  const text = process.env[variable];
  const limit = text ? Number(text) : DEFAULTS[variable];
  if (limit > 0 && Number.isFinite(limit)) return limit;
  throw new ScsError('Usage', `${variable} must be a number above zero.`);
};

/** PostgreSQL's memory may grow by this much, and so may its temporary files. */
export const maxBytes = (): number => limitOf('SCS_SQL_MIB') * 1024 ** 2;

/** Rows take several times their bytes once they are parsed. */
export const maxOutputBytes = (): number => maxBytes() / 4;

const exceeded = (what: string, variable: keyof typeof DEFAULTS): ScsError =>
  new ScsError(
    'ComputeLimitExceeded',
    `The statement's own computing was stopped, because it ${what}. Give each recursive query a condition that ends it, and shorten long series and cross joins. If it does end, run the plugin with a higher ${variable}.`,
  );

export const outOfMemory = (): ScsError =>
  exceeded(`exceeded the memory limit of ${limitOf('SCS_SQL_MIB')} MiB`, 'SCS_SQL_MIB');

export const exceedsLimit = (error: unknown): error is ScsError & { code: 'ComputeLimitExceeded' } =>
  error instanceof ScsError && error.code === 'ComputeLimitExceeded';

let caller: { readonly script: Script; readonly context: Context } | undefined;

/**
 * PGlite ignores statement_timeout, but V8 can stop WebAssembly at any point. No `finally` within
 * `work` runs then. Throws ScsError.
 */
export const withTimeLimit = <Result>(work: () => Result, seconds = limitOf('SCS_SQL_SECONDS')): Result => {
  const { script, context } = (caller ??= { script: new Script('work()'), context: createContext() });
  context['work'] = work;
  try {
    const timeout = Math.min(Math.ceil(seconds * 1000), MAX_TIMEOUT_MS);
    return script.runInContext(context, { timeout, displayErrors: false }) as Result;
  } catch (error) {
    const hasTimedOut = (error as NodeJS.ErrnoException | undefined)?.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT';
    throw hasTimedOut ? exceeded(`took more than ${seconds} s`, 'SCS_SQL_SECONDS') : error;
  } finally {
    context['work'] = undefined;
  }
};

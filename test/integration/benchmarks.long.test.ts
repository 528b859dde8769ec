/** Each benchmark gets a process of its own, since several set V8's flags. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { BENCHMARKS } from '../../tools/bench/benchmarks.ts';
import { ROOT } from '../../tools/bench/page.ts';
import { tryRun } from '../../tools/scripts/host/run.ts';

const names = BENCHMARKS.filter(({ needs }) => needs !== 'cluster').map(({ name }) => name);
/** Below the test's own limit, so that no benchmark outlives its test. */
const TIMEOUT_MS = 590_000;

test.each(names)('the benchmark %s runs at a tiny size', async (name) => {
  const args = [join(ROOT, 'tools/bench/main.ts'), '--quick', name];
  const { code, stdout, stderr } = await tryRun(process.execPath, args, { timeoutMs: TIMEOUT_MS });
  expect(code, stderr).toBe(0);
  const [, report] = stdout.split(`\n${name}\n`);
  expect(report, 'a table with figures').toMatch(/\S {2,}±?\d/);
  expect(report).not.toMatch(/NaN|undefined|\[object/);
});

/** Runs Node as a process, and measures it. */
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '../scripts/host/run.ts';
import { ROOT } from './page.ts';

export interface Cost {
  readonly waitMs: number;
  readonly cpuMs: number;
  readonly peakBytes: number;
}

/** The process preloads this script, because /proc forgets a process that has ended. */
const USAGE_SCRIPT = `process.on('exit', () =>
  require('node:fs').writeFileSync(__filename + '.json', JSON.stringify(process.resourceUsage())));`;

/** The process gets only `env`, so Node's compile cache is off, as it is for users. Throws if it fails. */
export const measureNode = async (
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<Cost & { readonly printed: string }> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-bench-'));
  const script = join(folder.path, 'usage.cjs');
  writeFileSync(script, USAGE_SCRIPT);
  const begun = performance.now();
  const printed = await run(process.execPath, ['--require', script, ...args], { cwd: ROOT, env });
  const waitMs = performance.now() - begun;
  const usage: NodeJS.ResourceUsage = JSON.parse(readFileSync(`${script}.json`, 'utf8'));
  return { waitMs, cpuMs: (usage.userCPUTime + usage.systemCPUTime) / 1000, peakBytes: 1024 * usage.maxRSS, printed };
};

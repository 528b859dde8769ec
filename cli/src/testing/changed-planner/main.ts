/**
 * The plugin as a later release could be: its planner has the next number, and emits other plans.
 * It takes the arguments of several commands as JSON, and prints their outcomes as JSON.
 */
import { registerHooks } from 'node:module';
import type { CliRun } from '../cli.ts';

const CHANGED = new URL('changed.ts', import.meta.url).href;
registerHooks({
  resolve: (specifier, context, nextResolve) => {
    const resolved = nextResolve(specifier, context);
    const isReplaced = /\/planner\/(version|assemble\/assemble)\.ts$/.test(resolved.url);
    return isReplaced && context.parentURL !== CHANGED ? nextResolve(CHANGED, context) : resolved;
  },
});

const { symphony } = await import('../cli.ts');
const runs: CliRun[] = [];
for (const args of JSON.parse(process.argv[2] ?? '[]') as string[][]) runs.push(await symphony(args));
process.stdout.write(JSON.stringify(runs));

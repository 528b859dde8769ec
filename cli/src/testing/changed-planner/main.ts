/**
 * The plugin as a later release could be: its planner has the next number, and emits other plans.
 * It takes the arguments of several commands as JSON, and prints their outcomes as JSON.
 */
import { registerHooks } from 'node:module';
import type { CliRun } from '../cli.ts';

const REPLACED = [
  { files: /\/planner\/src\/(version|assemble\/assemble)\.ts$/, by: new URL('changed.ts', import.meta.url).href },
  { files: /\/planner\/src\/plan-rows\.ts$/, by: new URL('changed-rows.ts', import.meta.url).href },
];
registerHooks({
  resolve: (specifier, context, nextResolve) => {
    const resolved = nextResolve(specifier, context);
    const by = REPLACED.find(({ files }) => files.test(resolved.url))?.by;
    return by && context.parentURL !== by ? nextResolve(by, context) : resolved;
  },
});

const { symphony } = await import('../cli.ts');
const runs: CliRun[] = [];
for (const args of JSON.parse(process.argv[2] ?? '[]') as string[][]) runs.push(await symphony(args));
process.stdout.write(JSON.stringify(runs));

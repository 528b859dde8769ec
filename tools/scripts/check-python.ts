/** Runs ruff and mypy on the Python package. With `--write`, ruff formats it first. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { python3 } from './host/interpreter.ts';
import { installPythonTools } from './host/python.ts';

const tools = await installPythonTools();
const ruff = join(tools, 'bin/ruff');
const commands = [
  [ruff, 'format', '--quiet', ...(process.argv.includes('--write') ? [] : ['--check'])],
  [ruff, 'check', '--quiet'],
  [python3(), '-m', 'mypy', '--no-error-summary'],
] as const;
const options = { cwd: join(import.meta.dirname, '../..'), env: { ...process.env, PYTHONPATH: tools } };
for (const [command, ...args] of commands)
  if (spawnSync(command, args, { ...options, stdio: 'inherit' }).status !== 0) process.exitCode = 1;

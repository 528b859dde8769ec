/** Times SmartNoise SQL on the questions of peer-speed.py. */
import { join } from 'node:path';
import { python3 } from '../../scripts/host/interpreter.ts';
import { run } from '../../scripts/host/run.ts';
import { installPythonPackages } from '../python.ts';

/** Returns each run's CPU time on the Parquet file. */
export const smartNoiseMs = async (question: string, file: string, runs: number): Promise<number[]> => {
  const pythonPath = await installPythonPackages('smartnoise-sql==1.0.10', 'duckdb==1.5.5');
  const env = { ...process.env, PYTHONPATH: pythonPath, OPENBLAS_NUM_THREADS: '1' };
  const script = join(import.meta.dirname, 'peer-speed.py');
  return JSON.parse(await run(python3(), [script, question, file, String(runs)], { env, timeoutMs: 600_000 }));
};

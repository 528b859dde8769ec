/** Runs Python with the package from its sources. */
import { delimiter, join } from 'node:path';
import { installPythonTools } from '../../../tools/scripts/host/python.ts';
import { repository } from '../../../tools/demo/folders.ts';

/** `plugin` is a file that Node runs. */
export const pythonEnvironment = async (plugin: string): Promise<NodeJS.ProcessEnv> => ({
  ...process.env,
  PYTHONPATH: [join(repository, 'packages/python'), await installPythonTools()].join(delimiter),
  SCS_PLUGIN: [process.execPath, plugin].map((word) => JSON.stringify(word)).join(' '),
  MPLBACKEND: 'agg',
  OPENBLAS_NUM_THREADS: '1',
});

/** Python packages that a benchmark stands beside, or that a test uses as a client. */
import { installPythonBelow } from '../scripts/host/python.ts';
import { dataFolder } from '../demo/folders.ts';

/** Installs them once, and gives the folder for PYTHONPATH. pip's own flags may be among them. */
export const installPythonPackages = (...packages: readonly string[]): Promise<string> =>
  installPythonBelow(dataFolder(), packages);

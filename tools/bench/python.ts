/** Python packages that a benchmark stands beside, or that a test uses as a client. */
import { installOlderPython, installPythonBelow } from '../scripts/host/python.ts';
import { dataFolder } from '../demo/folders.ts';

/** Installs them once, and gives the folder for PYTHONPATH. pip's own flags may be among them. */
export const installPythonPackages = (...packages: readonly string[]): Promise<string> =>
  installPythonBelow(dataFolder(), packages);

/** Installs packages that have no build for the checkout's Python. Gives the program that runs them, and their folder. */
export const installForOlderPython = async (
  ...packages: readonly string[]
): Promise<{ python: string; folder: string }> => {
  const python = await installOlderPython();
  return { python: python.path, folder: await installPythonBelow(dataFolder(), packages, python) };
};

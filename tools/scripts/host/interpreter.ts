/** The one Python that all tools and tests run (docs/design/tooling.md, "Python"). */
import { spawnSync } from 'node:child_process';

export interface Interpreter {
  readonly path: string;
  /** Such as 3.15. Compiled packages work only with the version for which pip fetched them. */
  readonly version: string;
}

const PROBE = 'import sys; print(sys.executable); print("%d.%d" % sys.version_info[:2])';

/** Throws if the program doesn't run. */
export const interpreterOf = (program: string): Interpreter => {
  const { status, stdout, stderr, error } = spawnSync(program, ['-I', '-c', PROBE], {
    cwd: import.meta.dirname,
    encoding: 'utf8',
  });
  if (status !== 0) throw new Error(`There is no working ${program}: ${error?.message ?? stderr.trim()}`);
  const [path = '', version = ''] = stdout.split('\n');
  return { path, version };
};

let found: Interpreter | undefined;

/**
 * Gives what `python3` is inside the checkout. pyenv reads `.python-version` from the working folder,
 * so the bare name would start another version in a temporary folder.
 */
export const checkoutPython = (): Interpreter => (found ??= interpreterOf('python3'));

/** The program to start in place of `python3`. */
export const python3 = (): string => checkoutPython().path;

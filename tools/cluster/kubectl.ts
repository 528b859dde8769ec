import { tryRun, run, type RunOptions, type RunResult } from '../scripts/host/run.ts';
import { podRange } from './components.ts';
import { ensureKubectl } from './tools/tools.ts';

/** kubectl with one kubeconfig, for tests and scripts. It reaches an embedded cluster without a proxy. */
export type Kubectl = {
  /** Runs and returns stdout. Throws with stderr when it fails. */
  (...args: readonly string[]): Promise<string>;
  /** Runs and returns the exit code and both streams. */
  attempt(...args: readonly string[]): Promise<RunResult>;
  /** Applies objects. */
  apply(...objects: readonly object[]): Promise<string>;
  /** The same with `--server-side`, which keeps no copy of the object in an annotation. */
  applyOnServer(...objects: readonly object[]): Promise<string>;
  /** Applies a manifest as text. */
  applyText(manifest: string): Promise<string>;
  /** The same, for a manifest that may be refused. */
  attemptText(manifest: string): Promise<RunResult>;
  readonly kubeconfig: string;
};

/** A user's own cluster may lie behind the proxy. kubectl never sends a request for loopback there. */
export const kubectlEnvironment = (): NodeJS.ProcessEnv => {
  const exceptions = [process.env['NO_PROXY'] ?? process.env['no_proxy'], podRange].filter(Boolean).join();
  return { ...process.env, NO_PROXY: exceptions, no_proxy: exceptions };
};

const asManifest = (objects: readonly object[]): string =>
  objects.map((object) => JSON.stringify(object)).join('\n---\n');

export const kubectlOf = async (kubeconfig: string, runOptions: RunOptions = {}): Promise<Kubectl> => {
  const command = await ensureKubectl();
  const options = { ...runOptions, env: { ...kubectlEnvironment(), KUBECONFIG: kubeconfig } };
  return Object.assign((...args: readonly string[]) => run(command, args, options), {
    attempt: (...args: readonly string[]) => tryRun(command, args, options),
    kubeconfig,
    attemptText: (manifest: string) => tryRun(command, ['apply', '-f', '-'], { ...options, input: manifest }),
    applyText: (manifest: string) => run(command, ['apply', '-f', '-'], { ...options, input: manifest }),
    apply: (...objects: readonly object[]) =>
      run(command, ['apply', '-f', '-'], { ...options, input: asManifest(objects) }),
    applyOnServer: (...objects: readonly object[]) =>
      run(command, ['apply', '--server-side', '-f', '-'], { ...options, input: asManifest(objects) }),
  });
};

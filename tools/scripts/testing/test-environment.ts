/**
 * Keeps the user's cluster, group and keys away from the tests and from the programs they start.
 */
import { devNull, tmpdir } from 'node:os';
import { join } from 'node:path';

/** These variables steer the tests or locate their tools. Every other SCS_* variable is dropped. */
const TEST_SETTINGS =
  /^SCS_(SEED|PODS|PICTURES|STARTERS|MOVE_LIBRARY_DIR|DEVNET_FRAMEWORK|(TEST|DIFFERENTIAL|BENCH)_\w+)$/;
/** Kubernetes clients and Helm take a cluster from these, without any kubeconfig. */
const CLUSTER_SETTINGS = /^(KUBERNETES_(MASTER|SERVICE_\w+)|HELM_(KUBE\w+|NAMESPACE))$/;

export const isolateEnvironment = (environment: NodeJS.ProcessEnv): void => {
  for (const name of Object.keys(environment))
    if ((name.startsWith('SCS_') && !TEST_SETTINGS.test(name)) || CLUSTER_SETTINGS.test(name)) delete environment[name];
  // Clients read ~/.kube/config when KUBECONFIG is unset, so it names an empty file.
  environment['KUBECONFIG'] = devNull;
  // The plugin keeps the remembered group there.
  environment['XDG_CONFIG_HOME'] = join(tmpdir(), `scs-test-configuration-${process.getuid?.()}`);
};

/** Gives Vitest the runner that skips tests without their program, except in CI. */
export const runnerSettings = (environment: NodeJS.ProcessEnv): { readonly runner?: string } =>
  environment['CI'] ? {} : { runner: join(import.meta.dirname, 'skipping-runner.ts') };

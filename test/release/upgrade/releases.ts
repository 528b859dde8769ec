/** The two releases of an upgrade: release 6 from Git's history, and this checkout. */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { buildImage, bundleProgram } from '../../../tools/images/oci/build-image.ts';
import { imageSpec } from '../../../tools/images/specs.ts';
import { repository } from '../../../tools/release/artefact.ts';
import { say, step } from '../../../tools/scripts/host/progress.ts';
import { run } from '../../../tools/scripts/host/run.ts';
import { down, ensureHelm, kubeconfigPath, loadImages } from '../../../tools/cluster/cluster.ts';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { assertNoDemo } from '../../../tools/demo/resume.ts';
import { diagnose, until } from '../../../tools/demo/system.ts';

const RELEASE_6 = '60317ccb';
export const MINUTES = 60_000;
const IMAGES = { master: 'master', agent: 'agent', vault: 'vault', sidecar: 'enclave-sidecar', executor: 'executor' };
type Part = keyof typeof IMAGES;
export const refOf = (part: Part): string => `scs.local/scs-${IMAGES[part]}:next`;
export const images = (...parts: readonly Part[]): string[] =>
  parts.map((part) => `--set=image.${part}=${refOf(part)}`);

/** `setUp` is a module that runs in the checkout. `work` gets the JSON of its last line. */
export const fromRelease6 = async <Printed>(
  checkout: string,
  setUp: string,
  work: (printed: Printed) => Promise<void>,
): Promise<void> => {
  await assertNoDemo();
  try {
    const printed = await step('a group of release 6', async () => {
      const there = { cwd: checkout, timeoutMs: 30 * MINUTES };
      await run('git', ['clone', '--quiet', repository, checkout]);
      await run('git', ['checkout', '--quiet', RELEASE_6], there);
      await run('make', ['node_modules'], there);
      return run(process.execPath, ['--input-type=module', '-e', setUp], there);
    });
    await work(JSON.parse(printed.trim().split('\n').at(-1)!) as Printed);
  } catch (error) {
    say(await diagnose(kubeconfigPath()));
    throw error;
  } finally {
    await down();
  }
};

/** Returns the sidecar's measurement. */
export const loadThisRelease = async (): Promise<string> => {
  const parts = Object.keys(IMAGES) as Part[];
  const build = async (part: Part) => buildImage({ ...(await imageSpec(`scs-${IMAGES[part]}`)), ref: refOf(part) });
  await loadImages(await Promise.all(parts.map(build)));
  return hash('sha384', await bundleProgram(await imageSpec('scs-enclave-sidecar')), 'hex');
};

export const helmUpgrade = async (chart: string, namespace: string, ...more: string[]): Promise<void> => {
  const args = ['upgrade', chart, join(repository, 'charts', chart), '-n', namespace, '--reset-then-reuse-values'];
  await run(await ensureHelm(), [...args, '--kubeconfig', kubeconfigPath(), ...more], { timeoutMs: 15 * MINUTES });
};

export const imagesOf = async (name: string): Promise<string[]> => {
  const kubectl = await kubectlOf(kubeconfigPath());
  const shown = 'jsonpath={.items[*].spec.containers[*].image}';
  const listed = await kubectl('get', 'pods', '-A', '-l', `app.kubernetes.io/name=${name}`, '-o', shown);
  return listed.split(' ').filter(Boolean);
};

export const untilPodsAreNew = (name: string): Promise<true> =>
  until(`new pods of ${name}`, 10 * MINUTES, async () => {
    const found = await imagesOf(name);
    return (found.length > 0 && found.every((image) => image.endsWith(':next'))) || undefined;
  });

export const upgradeEnterprises = async (names: readonly string[], measurement: string): Promise<void> => {
  const known = `--set-json=image.measurements={"sidecar:next":"${measurement}"}`;
  for (const name of names)
    await helmUpgrade('scs-enterprise', name, ...images('agent', 'vault', 'sidecar', 'executor'), known, '--wait');
  await untilPodsAreNew('scs-vault');
};

/** Removes what the demo made in the user's cluster and registry. In the cluster, that is all that has its label. */
import { ALLOW_DELETION } from '@scs/protocol/resources';
import type { Kubectl } from '../../cluster/kubectl.ts';
import { step } from '../../scripts/host/progress.ts';
import { BY_DEMO } from '../ownership.ts';
import { NAMESPACES } from '../system.ts';
import { recordedUpload } from './record.ts';
import { deleteUpload } from './registry.ts';

const WAIT = '--timeout=600s';
const linesOf = (text: string): string[] => text.split('\n').filter(Boolean);

interface Volume {
  readonly metadata: { readonly name: string; readonly annotations?: Readonly<Record<string, string>> };
  readonly spec: { readonly persistentVolumeReclaimPolicy: string };
}

/**
 * Finds volumes through the demo's present claims. A released volume that names the namespace `scs` may hold the data
 * of an earlier, real group.
 */
const claimedVolumes = async (kubectl: Kubectl): Promise<Volume[]> => {
  const field = '-o=jsonpath={range .items[*]}{.spec.volumeName}{"\\n"}{end}';
  const names = linesOf(await kubectl('get', 'persistentvolumeclaims', '-A', '-l', BY_DEMO, field));
  if (names.length === 0) return [];
  const printed = await kubectl('get', 'persistentvolumes', ...names, '--ignore-not-found', '-o=json');
  const found = JSON.parse(printed || '{"items":[]}') as Volume | { items: Volume[] };
  return 'items' in found ? found.items : [found];
};

const isProvisioned = ({ metadata }: Volume): boolean =>
  'pv.kubernetes.io/provisioned-by' in (metadata.annotations ?? {});

/** Has the provisioner delete the volumes that it made for the demo, even if their class retains them. */
const releaseVolumes = async (kubectl: Kubectl): Promise<string | undefined> => {
  const retained = (await claimedVolumes(kubectl)).filter(
    ({ spec }) => spec.persistentVolumeReclaimPolicy === 'Retain',
  );
  const patch = JSON.stringify({ spec: { persistentVolumeReclaimPolicy: 'Delete' } });
  for (const { metadata } of retained.filter(isProvisioned))
    await kubectl('patch', 'persistentvolume', metadata.name, '-p', patch);
  const others = retained.filter((volume) => !isProvisioned(volume)).map(({ metadata }) => metadata.name);
  return others.length > 0
    ? `The demo used volumes that it did not make. They are released, and keep its files: ${others.join(', ')}.`
    : undefined;
};

/** Clusters differ in the kinds of admission policies that they serve. */
const clusterWideKinds = async (kubectl: Kubectl): Promise<string> => {
  // This fails if any other API is down, such as that of metrics, but still prints the list.
  const admission = await kubectl.attempt('api-resources', '--api-group=admissionregistration.k8s.io', '-o=name');
  const policies = linesOf(admission.stdout).filter((kind) => kind.includes('admissionpolic'));
  if (policies.length === 0) throw new Error(`kubectl lists no kind of admission policy.\n${admission.stderr}`);
  return [...policies, 'clusterrolebindings', 'clusterroles'].join();
};

/**
 * Returns a notice for each thing that stays. It can be run again after any failure. Call `assertOnlyDemoUsesScs`
 * first, because a resource definition takes all its objects with it.
 */
export const removeDemo = async (kubectl: Kubectl): Promise<string[]> => {
  const upload = await recordedUpload(kubectl);
  const images = upload && (await step('deleting the images', () => deleteUpload(upload)));
  const volumes = await releaseVolumes(kubectl);
  await step('deleting the namespaces', async () => {
    const namespaces = ['namespaces', '-l', `${BY_DEMO},kubernetes.io/metadata.name in (${NAMESPACES.join()})`];
    // The demo's Vaults owe only made-up people. A second run finds no namespace to annotate.
    await kubectl.attempt('annotate', ...namespaces, '--overwrite', `${ALLOW_DELETION}=true`);
    await kubectl('delete', ...namespaces, WAIT);
  });
  await step('deleting the policies, roles and resource definitions', async () => {
    await kubectl('delete', `${await clusterWideKinds(kubectl)},customresourcedefinitions`, '-l', BY_DEMO, WAIT);
  });
  return [images, volumes].filter((notice) => notice !== undefined);
};

/** The demo labels what it makes in a cluster, and replaces or deletes nothing else. */
import type { Kubectl } from '../cluster/kubectl.ts';

const LABEL = 'scp.symphony.foundation/demo';
export const MADE_BY_DEMO = { [LABEL]: 'true' } as const;
export const APPLICANTS_BINDING = 'scs-demo-applicants';

/** Only one group fits into a cluster, and each installation has these definitions. */
const DEFINITIONS = 'app.kubernetes.io/part-of=symphony-core-system';
const BUILT_IN = /^namespace\/(default|kube-(system|public|node-lease))$/;
const DEMO_VAULT = /^((alder|birch|cedar|dogwood)\/shoppers|club\/members)$/;

/** Returns names such as `namespace/scs`. */
const unlabelled = async (kubectl: Kubectl, kind: string, ...selectors: readonly string[]): Promise<string[]> => {
  const names = await kubectl('get', kind, '-o', 'name', '-l', [`${LABEL}!=true`, ...selectors].join(','));
  return names.split('\n').filter(Boolean);
};

/** Throws if the demo would replace an object that it did not make. */
export const assertNamesFree = async (kubectl: Kubectl, namespaces: readonly string[]): Promise<void> => {
  const [others, definitions] = await Promise.all([
    unlabelled(kubectl, 'namespaces,clusterrolebindings'),
    unlabelled(kubectl, 'crds', DEFINITIONS),
  ]);
  const taken = [
    ...namespaces.map((name) => `namespace/${name}`),
    `clusterrolebinding.rbac.authorization.k8s.io/${APPLICANTS_BINDING}`,
  ].filter((name) => others.includes(name));
  const elsewhere = 'make a cluster for the demo: kind create cluster --name scs && make demo CONTEXT=kind-scs';
  if (taken.length > 0)
    throw new Error(
      `The demo needs the names ${taken.join(', ')}, which exist without its label ${LABEL}. Nothing was changed.\n` +
        `Delete them yourself if you don't need them, or ${elsewhere}`,
    );
  if (definitions.length > 0)
    throw new Error(
      `This cluster has resource definitions of SCS without the demo's label ${LABEL}. Nothing was changed.\n` +
        `Remove that installation and its definitions if you don't need it, or ${elsewhere}`,
    );
};

/** A new demo empties the embedded cluster. Throws if that has a namespace of somebody else. */
export const assertOnlyDemo = async (kubectl: Kubectl): Promise<void> => {
  const others = (await unlabelled(kubectl, 'namespaces')).filter((name) => !BUILT_IN.test(name));
  if (others.length > 0)
    throw new Error(
      `A new demo empties the embedded cluster, which has ${others.join(', ')} without the demo's label ${LABEL}. ` +
        "Nothing was changed.\nIf you don't need them, run make clean-cluster first.",
    );
};

/** A reader may have opened a Vault in one of the namespaces that a new demo deletes. */
export const assertOnlyDemoVaults = async (kubectl: Kubectl): Promise<void> => {
  const template = 'jsonpath={range .items[*]}{.metadata.namespace}/{.metadata.name}{"\\n"}{end}';
  // A cluster that never had the system does not know this kind.
  const { stdout } = await kubectl.attempt('get', 'vaults.scp.symphony.foundation', '-A', '-o', template);
  const others = stdout.split('\n').filter((name) => name !== '' && !DEMO_VAULT.test(name));
  if (others.length > 0)
    throw new Error(
      `A new demo would delete the Vaults ${others.join(', ')}, which the demo did not make. Nothing was changed.\n` +
        `If you don't need them, run kubectl --kubeconfig ${kubectl.kubeconfig} delete vault NAME -n NAMESPACE for each.`,
    );
};

/** Helm keeps the definitions when their release is gone, so a later demo must know them. */
export const labelDefinitions = async (kubectl: Kubectl): Promise<void> => {
  await kubectl('label', 'crds', '-l', DEFINITIONS, '--overwrite', `${LABEL}=true`);
};

/** Removes what an earlier demo left. Call `assertNamesFree` first. */
export const removeDemo = async (kubectl: Kubectl, namespaces: readonly string[]): Promise<void> => {
  for (const name of namespaces)
    await kubectl('delete', 'namespaces', '-l', `${LABEL}=true,kubernetes.io/metadata.name=${name}`, '--timeout=300s');
  // A cluster that never had the system does not know these kinds.
  await kubectl.attempt('delete', 'proposals.scp.symphony.foundation,registrations.scp.symphony.foundation', '--all');
};

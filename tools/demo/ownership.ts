/** The demo labels what it makes in a cluster, and replaces or deletes nothing else. */
import { shellWord } from '@scs/runtime/escapes';
import type { Kubectl } from '../cluster/kubectl.ts';

const LABEL = 'scp.symphony.foundation/demo';
export const MADE_BY_DEMO = { [LABEL]: 'true' } as const;
/** Selects by that label. */
export const BY_DEMO = `${LABEL}=true`;
export const APPLICANTS_BINDING = 'scs-demo-applicants';

/** Only one group fits into a cluster, and each installation has these definitions. */
const DEFINITIONS = 'app.kubernetes.io/part-of=symphony-core-system';
const BUILT_IN = /^namespace\/(default|kube-(system|public|node-lease))$/;
const DEMO_VAULT = /^((alder|birch|cedar|dogwood)\/shoppers|club\/members)$/;

interface GenesisMap {
  readonly metadata: { readonly namespace: string };
  /** The first line is the genesis, and later ones are its generations. */
  readonly data: { readonly 'genesis.bin': string };
}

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
  const elsewhere = 'take another cluster. make demo without CONTEXT brings its own.';
  if (definitions.length > 0)
    throw new Error(
      `This cluster has resource definitions of SCS without the demo's label ${LABEL}, and only one group fits into ` +
        `a cluster. Nothing was changed.\nRemove that installation and its definitions if you don't need it, or ${elsewhere}`,
    );
  if (taken.length > 0)
    throw new Error(
      `The demo needs the names ${taken.join(', ')}, which exist without its label ${LABEL}. Nothing was changed.\n` +
        `Delete them yourself if you don't need them, or ${elsewhere}`,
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
      `This would delete the Vaults ${others.join(', ')}, which the demo did not make. Nothing was changed.\n` +
        `If you don't need them, run kubectl --kubeconfig ${shellWord(kubectl.kubeconfig)} delete vaults.scp.symphony.foundation NAME -n NAMESPACE for each.`,
    );
};

/**
 * The demo's namespaces keep their label if the user installs a group of her own there. The demo of release 9 did not
 * label its genesis, so the group's name counts too.
 */
const assertOnlyDemoGroup = async (kubectl: Kubectl, namespaces: readonly string[]): Promise<void> => {
  const selection = ['-A', '--field-selector=metadata.name=scs-genesis', '-l', `${LABEL}!=true`];
  const { items } = JSON.parse(await kubectl('get', 'configmaps', ...selection, '-o=json')) as { items: GenesisMap[] };
  for (const { metadata, data } of items.filter((one) => namespaces.includes(one.metadata.namespace))) {
    const { name } = JSON.parse(data['genesis.bin'].split('\n')[0]!) as { name: string };
    if (name !== 'demo')
      throw new Error(
        `The namespace ${metadata.namespace} has the group ${name}, which the demo did not make. Nothing was changed.\n` +
          "If you don't need it, remove it with helm uninstall.",
      );
  }
};

/**
 * Removing the demo removes its namespaces and SCS's resource definitions. Throws if that would take a Vault or a group
 * of the user's, or break a program of SCS that runs outside the demo's namespaces.
 */
export const assertOnlyDemoUsesScs = async (kubectl: Kubectl, namespaces: readonly string[]): Promise<void> => {
  await assertOnlyDemoVaults(kubectl);
  await assertOnlyDemoGroup(kubectl, namespaces);
  const programs = ['deployments,statefulsets', '-A', '-l', 'app.kubernetes.io/part-of=symphony'];
  const printed = await kubectl('get', ...programs, '-o=jsonpath={.items[*].metadata.namespace}');
  const others = new Set(printed.split(' ').filter((name) => name !== '' && !namespaces.includes(name)));
  if (others.size > 0)
    throw new Error(
      `SCS also runs in the namespaces ${[...others].join(', ')}, which the demo did not make. Nothing was changed.\n` +
        "If you don't need it there, remove it with helm uninstall.",
    );
};

/** Whether an earlier demo has left anything in the cluster. */
export const hasDemo = async (kubectl: Kubectl): Promise<boolean> =>
  (await kubectl('get', 'namespaces,clusterroles,clusterrolebindings,crds', '-l', BY_DEMO, '-o=name')) !== '';

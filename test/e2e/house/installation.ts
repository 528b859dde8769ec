/** A pilot under house rules. Helm installs its masters, and examples/gitops has all the rest. */
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseAllDocuments, parseDocument } from 'yaml';
import { kubectlOf, type Kubectl } from '../../../tools/cluster/kubectl.ts';
import { volumeObject } from '../../../tools/cluster/volumes.ts';
import { IMAGES } from '../../../tools/demo/cluster-under-test.ts';
import { repository } from '../../../tools/demo/folders.ts';
import type { DemoGroup, GroupFiles } from '../../../tools/demo/group.ts';
import { applySecrets, namespaceObject } from '../../../tools/demo/system.ts';
import { localRef } from '../../../tools/images/oci/build-image.ts';
import { stateFolder } from '../../../tools/scripts/testing/cluster-folders.ts';
import { shellsIn } from '../../group/pilot-members.ts';
import { digestIn, enterpriseAddress } from '../../group/told.ts';
import { CLUSTER } from '../names.ts';
import { houseRules, LABELS, NAMESPACES } from './rules.ts';

export const GROUP_FILES: GroupFiles = {
  group: `name: study
profile: pilot
catalogue: catalogue.yaml
policy: { privacy: study }
chain: none
submitters: [{ name: institute, kubernetesUsers: ["system:serviceaccount:signer:scs-signer"] }]
submitterNamespaces: [analysts, others]`,
  catalogue: join(repository, 'examples/hospitals/tables.yaml'),
};
export const PATIENTS = { F: 2000, M: 1000 };
/** The flags with which kubectl applies as Flux's controller does. */
export const AS_FLUX =
  '--server-side --field-manager=kustomize-controller --as=system:serviceaccount:flux-system:kustomize-controller';

export interface House {
  readonly group: DemoGroup;
  readonly kubectl: Kubectl;
  /** Runs a script in the group's folder, which has the example in scs/. */
  readonly shell: (script: string) => Promise<string>;
}

/** The keys of `values` are dotted paths. */
export const setValues = async ({ group }: House, chart: 'enterprise' | 'signer', values: object): Promise<void> => {
  const file = join(group.folder, 'scs/programs', chart, 'values.yaml');
  const document = parseDocument(await readFile(file, 'utf8'));
  for (const [path, value] of Object.entries(values)) document.setIn(path.split('.'), value);
  await writeFile(file, String(document));
};

export const render = ({ shell }: House): Promise<string> =>
  shell(`sh scs/render.sh ${repository}/charts/scs-enterprise ${repository}/charts/scs-signer`);

/** Applies the paths of flux.yaml in turn, and waits for the programs where it says so. */
export const sync = async (house: House): Promise<void> => {
  await render(house);
  for (const document of parseAllDocuments(await house.shell('cat scs/flux.yaml'))) {
    const { path, dependsOn } = document.toJS().spec;
    if (dependsOn)
      for (const namespace of ['alder', 'signer'])
        await house.kubectl('rollout', 'status', 'deployment', '-n', namespace, '--timeout=5m');
    await house.shell(`kubectl apply ${AS_FLUX} -k ${path}`);
  }
};

export const exportRecords = async ({ kubectl }: House): Promise<void> => {
  const folder = join(stateFolder(CLUSTER), 'volumes', 'exports');
  await mkdir(folder);
  const ids = Object.entries(PATIENTS).flatMap(([sex, length]) => Array.from({ length }, (_, i) => `${sex}${i}`));
  const write = (file: string, heading: string, row: (id: string) => string) =>
    writeFile(join(folder, file), [heading, ...ids.map(row)].join('\n'));
  await write(
    'study.patient.csv',
    'id,sex,age,smoker,creatinine,enrolled,follow_up,died',
    (id) => `${id},${id[0]},50,false,1.00,2020-01-01,365,false`,
  );
  await write('consents.csv', 'id,consent,decided', (id) => `${id},given,2021-01-01T00:00:00Z`);
  await kubectl.apply(volumeObject('exports', folder), {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'exports', namespace: 'alder', labels: LABELS },
    spec: { volumeName: 'exports', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
};

/** Puts keys and rules into the cluster, and prepares a copy of the example. */
export const prepareHouse = async (kubeconfig: string, group: DemoGroup): Promise<House> => {
  const kubectl = await kubectlOf(kubeconfig);
  const house = { group, kubectl, shell: (script: string) => shellsIn(group.folder, kubeconfig)('operator', script) };
  await kubectl.apply(...NAMESPACES.map(namespaceObject));
  await applySecrets(kubectl, group, 'scs');
  await cp(join(repository, 'examples/gitops'), join(group.folder, 'scs'), { recursive: true });
  await house.shell(`
    kubectl create clusterrolebinding flux --clusterrole=cluster-admin --serviceaccount=flux-system:kustomize-controller
    kubectl -n signer create secret generic scs-signer-keys --from-file=keys/submitter-institute
    cp genesis.bin scs/programs/signer/`);
  await kubectl.apply(...houseRules());
  const { agent, vault, sidecar, executor } = IMAGES;
  await setValues(house, 'enterprise', {
    image: { agent, vault, sidecar, executor },
    'vaults.memoryRequestPercent': 10,
  });
  await setValues(house, 'signer', { 'image.signer': localRef('scs-signer') });
  return house;
};

export const admitAlder = async ({ shell, group, kubectl }: House): Promise<void> => {
  const digest = digestIn(await shell('kubectl symphony group use . && kubectl symphony group invite alder'));
  await shellsIn(group.folder, kubectl.kubeconfig)(
    'alder',
    `kubectl symphony join --invitation alder.invitation --digest ${digest} --compute
    kubectl label --local -f alder/secrets.yaml team=data -o json | kubectl apply --server-side -f -
    cp alder/values.yaml scs/programs/enterprise/group.yaml`,
  );
  await shell(`kubectl symphony group admit alder=${enterpriseAddress(group.folder, 'alder')}`);
};

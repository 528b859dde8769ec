/** Founds a pilot with the tables of examples/hospitals, and generates their records. */
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { kubectlOf, type Kubectl } from '../../tools/cluster/kubectl.ts';
import { buildImages, embeddedCluster, IMAGES } from '../../tools/demo/cluster-under-test.ts';
import { installPlugin, makeGroup, type DemoGroup } from '../../tools/demo/group.ts';
import { mastersReady } from '../../tools/demo/scenario.ts';
import { applySecrets, installMasters, SYSTEM, until } from '../../tools/demo/system.ts';
import { shellsIn, type RunAs } from '../group/pilot-members.ts';
import { FILES } from './examples/hospitals.ts';
import { PATIENCE_MS } from './installation/system.ts';
import { CLUSTER } from './names.ts';

/** A short window for answers lets the masters give a site up soon. */
const GROUP = `name: study
profile: pilot
catalogue: catalogue.yaml
policy: { privacy: study, windows: { answer: 60s } }
chain: none`;

export interface StudyGroup {
  readonly group: DemoGroup;
  readonly kubectl: Kubectl;
  readonly as: RunAs;
}

export const foundStudyGroup = async (withSigner = false): Promise<StudyGroup> => {
  const [cluster, { images, measurement }] = await Promise.all([
    embeddedCluster(true, CLUSTER),
    buildImages(['scs-reader', 'scs-devnet'], withSigner),
  ]);
  const kubectl = await kubectlOf(cluster.kubeconfig);
  const group = await makeGroup(CLUSTER, measurement, true, { group: GROUP, catalogue: FILES.tables });
  const as = shellsIn(group.folder, cluster.kubeconfig);
  await Promise.all([cluster.load(images), installPlugin(CLUSTER), applySecrets(kubectl, group, SYSTEM)]);
  await installMasters(cluster.kubeconfig, group, IMAGES);
  await copyFile(FILES.study, join(group.folder, 'study.yaml'));
  await as('operator', `node ${FILES.generator} records && kubectl symphony group use .`);
  await mastersReady({ kubectl });
  return { group, kubectl, as };
};

export const untilExplained = (as: RunAs, file: string, what: string, holds: (text: string) => boolean) => {
  const explained = () => as('institute', `kubectl symphony study -f ${file} --explain 2>&1 || true`);
  return until(what, PATIENCE_MS, async () => holds(await explained()) || undefined, explained, 10_000);
};

/**
 * An analyst's signer answers in a second cluster, behind a firewall, as its chart's README says.
 * The trial is small: a pilot with one Vault, and one node in each cluster.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { API_VERSION } from '@scs/protocol/resources';
import { repository, version } from '../../../tools/release/artefact.ts';
import { followPage, handOverInvitations, usePublicAddress } from './page.ts';
import type { Party } from './party.ts';
import { denyByDefault, trySignersPolicy } from './policies.ts';
import { onTwoSites } from './trial.ts';

const PATIENTS = { F: 2000, M: 1000 };
/** This is more than six standard deviations of the noise. */
const MAX_ERROR = 150;

const GROUP_FILE = join(repository, 'examples/hospitals/group.yaml');
const TASK = {
  apiVersion: API_VERSION,
  kind: 'Task',
  metadata: { name: 'sexes', namespace: 'questions' },
  spec: {
    class: 'query',
    usage: 'analytics',
    sql: 'SELECT sex, count(*) FROM study.patient GROUP BY 1',
    privacy: { epsilon: '0.1', minimumResultCardinality: 20 },
    coordination: { quorum: 'all' },
    maxFee: '0',
  },
};

const unpackPlugin = (party: Party): Promise<string> =>
  party.run(`mkdir bin && tar -xzf kubectl-symphony-${version}-linux-amd64.tar.gz -C bin; export PATH=$PWD/bin:$PATH`);

const copyImages = (party: Party, ...images: readonly string[]): Promise<string> =>
  party.run(`
for image in ${images.join(' ')}; do
  skopeo copy --quiet --all --preserve-digests oci-archive:images/$image.tar docker://$REGISTRY/$image
done`);

const found = async (operator: Party): Promise<void> => {
  await copyImages(operator, 'scs-master', 'scs-agent', 'scs-vault', 'scs-enclave-sidecar', 'scs-executor');
  await usePublicAddress(operator);
  await operator.run(`
kubectl symphony group new -f '${GROUP_FILE}' --registry $REGISTRY
kubectl apply --server-side -f study/secrets.yaml
helm install scs scs-${version}.tgz -n scs -f study/values.yaml
kubectl -n scs wait statefulset --all --for='jsonpath={.status.readyReplicas}=1' --timeout=10m
kubectl symphony group invite institute --submitter
kubectl symphony group invite alder`);
};

const admit = async (operator: Party, alder: Party): Promise<void> => {
  await alder.run(`
kubectl symphony join --invitation alder.invitation --registry $REGISTRY --compute
kubectl apply --server-side -f alder/secrets.yaml
helm install scs-enterprise scs-enterprise-${version}.tgz -n alder -f alder/values.yaml`);
  await operator.run('kubectl symphony group admit alder');
};

const openVault = async (alder: Party): Promise<void> => {
  const rows = Object.entries(PATIENTS).flatMap(([sex, length]) =>
    Array.from({ length }, (_, i) => `${sex}${i},${sex},50,false,1.00,2020-01-01,365,false`),
  );
  const heading = 'id,sex,age,smoker,creatinine,enrolled,follow_up,died';
  writeFileSync(join(alder.folder, 'study.patient.csv'), [heading, ...rows].join('\n'));
  await alder.run(`
kubectl symphony vault new hospital -n alder --table study.patient --allow institute | kubectl apply -f -
kubectl symphony vault import hospital -n alder -f study.patient.csv --subject id --grant analytics --basis Contract
kubectl -n alder wait vault/hospital --for=condition=Ready --timeout=5m`);
};

const installSigner = async (institute: Party): Promise<void> => {
  const readme = readFileSync(join(repository, 'charts/scs-signer/README.md'), 'utf8');
  const block = /^```sh\n(.*?)^```/ms.exec(readme)?.[1];
  assert.ok(block, "the chart's README has no commands");
  await institute.run(block);
};

const ask = async (institute: Party): Promise<void> => {
  writeFileSync(join(institute.folder, 'task.yaml'), stringify(TASK));
  const csv = await institute.run(`
kubectl apply -f task.yaml
kubectl -n questions wait task/sexes --for=condition=Ready --timeout=10m
kubectl -n questions get secret sexes-result -o jsonpath='{.data.result\\.csv}' | base64 -d`);
  for (const [sex, truth] of Object.entries(PATIENTS)) {
    const count = Number(new RegExp(`^${sex},(\\d+)`, 'm').exec(csv)?.[1]);
    assert.ok(Math.abs(count - truth) < MAX_ERROR, `${count} is far from ${truth}`);
  }
};

export const trySigner = (release: string, folder: string): Promise<void> =>
  onTwoSites(release, folder, 'small', async ({ outside, inside }) => {
    const operator = await outside('operator');
    const alder = await outside('alder');
    const institute = await inside('institute');
    await Promise.all([operator, alder, institute].map(unpackPlugin));
    await denyByDefault(operator, 'scs', 'alder');
    await Promise.all([found(operator), copyImages(institute, 'scs-signer')]);
    handOverInvitations({ operator, alder, institute });
    await followPage({ operator, institute }, { from: 'An analyst joins', until: 'An enterprise joins' });
    await Promise.all([admit(operator, alder).then(() => openVault(alder)), installSigner(institute)]);
    await denyByDefault(institute, 'signer');
    await ask(institute);
    await trySignersPolicy(institute);
    // The masters' cluster got the signed Task, and neither key nor answer.
    const atMasters = await operator.run('kubectl -n analysts get tasks,secrets -o name');
    assert.match(atMasters, /^(task\S+\/sexes-\S+\n?)+$/);
  });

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
import { digestIn, enterpriseAddress } from '../../group/told.ts';
import { followPage, handOverInvitations, usePublicAddress } from './page.ts';
import type { Party } from './party.ts';
import { denyByDefault, trySignersPolicy } from './policies.ts';
import { copyImages, openVault, PATIENTS, unpackPlugin } from './small-group.ts';
import { onTwoSites } from './trial.ts';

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

/** Returns the digest that the members must give. */
const found = async (operator: Party): Promise<string> => {
  await copyImages(operator, 'scs-master', 'scs-agent', 'scs-vault', 'scs-enclave-sidecar', 'scs-executor');
  await usePublicAddress(operator);
  const printed = await operator.run(`
kubectl symphony group new -f '${GROUP_FILE}' --registry $REGISTRY
kubectl apply --server-side -f study/secrets.yaml
helm install scs scs-${version}.tgz -n scs -f study/values.yaml --set masters.requireBackup=false
kubectl -n scs wait statefulset --all --for='jsonpath={.status.readyReplicas}=1' --timeout=10m
kubectl symphony group invite institute --submitter
kubectl symphony group invite alder`);
  return digestIn(printed);
};

const admit = async (operator: Party, alder: Party): Promise<void> => {
  await alder.run(`
kubectl symphony join --invitation alder.invitation --digest $DIGEST --registry $REGISTRY --compute
kubectl apply --server-side -f alder/secrets.yaml
helm install scs-enterprise scs-enterprise-${version}.tgz -n alder -f alder/values.yaml`);
  await operator.run(`kubectl symphony group admit alder=${enterpriseAddress(alder.folder, 'alder')}`);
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
    const [digest] = await Promise.all([found(operator), copyImages(institute, 'scs-signer')]);
    for (const member of [alder, institute]) await member.run(`DIGEST=${digest}`);
    handOverInvitations({ operator, alder, institute });
    await followPage({ operator, institute }, { from: 'An analyst joins', until: 'An enterprise joins' });
    await Promise.all([admit(operator, alder).then(() => openVault(alder, ['institute'])), installSigner(institute)]);
    await denyByDefault(institute, 'signer');
    await ask(institute);
    await trySignersPolicy(institute);
    // The masters' cluster got the signed Task, and neither key nor answer.
    const atMasters = await operator.run('kubectl -n analysts get tasks,secrets -o name');
    assert.match(atMasters, /^(task\S+\/sexes-\S+\n?)+$/);
  });

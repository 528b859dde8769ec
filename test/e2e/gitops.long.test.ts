/** Owners without pods/exec follow docs/guides/gitops.md on a pilot's pods. Only alder approves. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { GROUP, VERSION, type Task, type Vault } from '@scs/protocol/resources';
import { step } from '../../tools/scripts/host/progress.ts';
import { stateFolder } from '../../tools/scripts/testing/cluster-folders.ts';
import { volumeObject } from '../../tools/cluster/volumes.ts';
import { repository } from '../../tools/demo/folders.ts';
import { until } from '../../tools/demo/system.ts';
import { admitMembers, HOSPITALS, PATIENTS } from '../group/pilot-members.ts';
import { PATIENCE_MS } from './installation/system.ts';
import { CLUSTER } from './names.ts';
import { useOwnCluster } from './own-cluster.ts';
import { foundStudyGroup, untilExplained, type StudyGroup } from './study-group.ts';

const STUDY = `name: kidneys
title: Creatinine of men and women
purpose: It compares the sexes within each hospital.
budget: 40%
cohort:
  sql: SELECT subject, sex, age, creatinine FROM study.patient
  criteria: { Aged 40 or older: age >= 40 }
steps:
  flow: { kind: flow, budget: 10% }
  linear: { kind: linear, formula: creatinine ~ sex + vault, rounds: 5 }`;
const NAME = 'institute-kidneys';

let pilot: StudyGroup;
let aged40 = 0;

const inGroup = (...path: string[]): string => join(pilot.group.folder, ...path);
const asOwner = (name: string, script: string): Promise<string> =>
  pilot.as(name, `export KUBECONFIG=${inGroup(name, 'owner.kubeconfig')}; cd ${name}; ${script}`);

/** In the hospital's cluster, an owner may manage Vaults and nothing else. */
const appointOwner = (name: string): Promise<string> =>
  pilot.as(
    name,
    `kubectl -n ${name} create serviceaccount owner
    kubectl -n ${name} create role owner --verb=get,list,watch,create,patch --resource=vaults.${GROUP}
    kubectl -n ${name} create rolebinding owner --role=owner --serviceaccount=${name}:owner
    token=$(kubectl -n ${name} create token owner)
    kubectl config view --minify --flatten > ${name}/owner.kubeconfig
    export KUBECONFIG=${name}/owner.kubeconfig
    kubectl config unset users
    kubectl config set-credentials owner --token=$token
    kubectl config set-context --current --user=owner`,
  );

/** Plays the hospital's systems, which write to a volume. */
const exportRecords = async (name: string): Promise<void> => {
  const volumeName = `exports-of-${name}`;
  const folder = join(stateFolder(CLUSTER), 'volumes', volumeName);
  await mkdir(folder);
  await pilot.kubectl.apply(volumeObject(volumeName, folder), {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'exports', namespace: name },
    spec: { volumeName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
  const lines = (await readFile(inGroup('records', name, 'study.patient.csv'), 'utf8')).split('\n', PATIENTS + 1);
  const patients = lines.slice(1).map((line) => line.split(','));
  const consents = patients.map(([id]) => `${id},given,2021-01-01T00:00:00Z`);
  aged40 += patients.filter(([, , age]) => Number(age) >= 40).length;
  await writeFile(join(folder, 'study.patient.csv'), lines.join('\n'));
  await writeFile(join(folder, 'consents.csv'), ['id,consent,decided', ...consents].join('\n'));
};

/** Returns the state of each entry, once the Vault is Ready with this manifest. */
const apply = async (name: string, file: string): Promise<Record<string, string>> => {
  await asOwner(name, `kubectl apply -f ${file}`);
  const shown = () => asOwner(name, `kubectl get vault/hospital -n ${name} -o yaml`);
  const statusIfReady = async () => {
    const { metadata, status }: Vault = parse(await shown());
    return status?.state === 'Ready' && status.observedGeneration === metadata.generation ? status : undefined;
  };
  const { approvals = [] } = await until(`${name}'s Vault`, PATIENCE_MS, statusIfReady, shown, 3000);
  return Object.fromEntries(approvals.map((entry) => [entry.name, entry.state]));
};

const containerOfAlder = (): Promise<string> =>
  pilot.kubectl('get', 'pod/vault-hospital-0', '-n', 'alder', '-o=jsonpath={.status.containerStatuses[0].containerID}');

useOwnCluster(async () => {
  pilot = await step('a pilot without a chain', foundStudyGroup);
  await step('an analyst and two hospitals join', () => admitMembers(pilot.as, repository));
  await writeFile(inGroup('kidneys.yaml'), STUDY);
  const example = await readFile(join(repository, 'examples/hospitals/vault.yaml'), 'utf8');
  for (const name of HOSPITALS) {
    await Promise.all([appointOwner(name), exportRecords(name)]);
    const statements = name === 'alder' ? 'approved, waitDays: 0' : 'any';
    const own = example.replaceAll(': alder', `: ${name}`).replace('statements: approved', `statements: ${statements}`);
    const manifest = name === 'alder' ? own : own.replace(/(?<=^  approvals:\n).*/ms, '');
    await writeFile(inGroup(name, 'vault.yaml'), manifest);
  }
});

test('owners who may not exec open their Vaults', async () => {
  expect(await asOwner('alder', '! kubectl auth can-i create pods --subresource=exec -n alder')).toMatch(/^no/);
  const states = await Promise.all(HOSPITALS.map((name) => apply(name, 'vault.yaml')));
  expect(states).toEqual([{ 'institute-ages': 'Approved' }, {}]);
  await untilExplained(pilot.as, 'kidneys.yaml', 'both Vaults and their rules', (text) =>
    /birch\/hospital[^]*has not approved/.test(text),
  );
});

test('C5: alder prints, checks and applies the approval of a study, which then runs', async () => {
  const checked = await asOwner(
    'alder',
    `cp vault.yaml approved.yaml
      kubectl symphony vault approve hospital -n alder -f ../kidneys.yaml --for institute --print >> approved.yaml
      KUBECONFIG=/dev/null kubectl symphony vault check -f approved.yaml --genesis ../genesis.bin`,
  );
  expect(checked).toMatch(/^ok +institute-kidneys [^]*alder\/hospital\s+birch\/hospital/m);
  expect(await apply('alder', 'approved.yaml')).toMatchObject({ [NAME]: 'Approved' });
  await untilExplained(
    pilot.as,
    'kidneys.yaml',
    'the approvals',
    (text) => text.includes('in reserve') && !text.includes("can't run"),
  );
  const printed = await pilot.as('institute', 'kubectl symphony study -f kidneys.yaml --out results -o json');
  const { steps, vaults } = JSON.parse(printed);
  expect(vaults).toEqual(['alder/hospital', 'birch/hospital']);
  expect(Math.abs(steps[0].answer.included.value - aged40)).toBeLessThan(0.05 * aged40);
  expect(steps[1].answer.coefficients).toHaveLength(3);
});

/** Submits the study's first step by hand, so that no client's forecast comes before the Vaults. */
const refusalsOfRepeat = async (name: string): Promise<string> => {
  const { kubectl, as } = pilot;
  const tasks: Task[] = JSON.parse(await kubectl('get', 'tasks', '-n', 'analysts', '-o', 'json')).items;
  const { spec } = tasks.find(({ metadata }) => metadata.name.startsWith('kidneys-flow'))!;
  const repeat = { apiVersion: `${GROUP}/${VERSION}`, kind: 'Task', metadata: { name, namespace: 'analysts' } };
  await writeFile(inGroup('task.yaml'), stringify({ ...repeat, spec: { ...spec, authorization: undefined } }));
  await as('institute', 'kubectl symphony sign -f task.yaml | kubectl --kubeconfig institute/kubeconfig create -f -');
  await kubectl('wait', `task/${name}`, '-n', 'analysts', '--for=jsonpath={.status.state}=rejected', '--timeout=300s');
  return kubectl('get', `task/${name}`, '-n', 'analysts', '-o=jsonpath={.status.conditions}');
};

test('C5: removing the entry withdraws it, and adding it again renews no budget', async () => {
  const container = await containerOfAlder();
  expect(await apply('alder', 'vault.yaml')).toEqual({ 'institute-ages': 'Approved' });
  expect(await refusalsOfRepeat('withdrawn')).toMatch(
    /alder\/hospital.*StatementNotApproved|StatementNotApproved.*alder\/hospital/,
  );
  expect(await apply('alder', 'approved.yaml')).toMatchObject({ [NAME]: 'Approved' });
  expect(await refusalsOfRepeat('again')).toContain('StudyExhausted');
  expect(await containerOfAlder()).toBe(container);
});

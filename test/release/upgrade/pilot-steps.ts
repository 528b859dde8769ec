/** The steps that both upgrades of a pilot share. Every answer must be near the truth. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { NEWEST_PROTOCOL } from '@scs/protocol/version';
import { say } from '../../../tools/scripts/host/progress.ts';
import { admitMembers, HOSPITALS, importPatients, PATIENTS, type JoinFlags } from '../../group/pilot-members.ts';
import { COUNT, MAX_ERROR, openAlder } from './approvals.ts';
import { exportRecords, patientsOf, truthOf } from './consents.ts';
import {
  as,
  completedTasks,
  enact,
  GROUP,
  inGroup,
  operate,
  podsOf,
  untilEnacted,
  untilUpgraded,
  upgradeEnterprise,
  vote,
} from './operator.ts';

const FILE = '{ name: study, profile: pilot, catalogue: catalogue.yaml, policy: { privacy: study }, chain: none }';

export const setUp = `
  import { kubectlOf } from './tools/cluster/kubectl.ts';
  import { buildImages, embeddedCluster, IMAGES } from './tools/demo/cluster-under-test.ts';
  import { installPlugin, makeGroup } from './tools/demo/group.ts';
  import { mastersReady } from './tools/demo/scenario.ts';
  import { applySecrets, installMasters, SYSTEM, waitForPod } from './tools/demo/system.ts';
  const [cluster, { images, measurement }] = await Promise.all([embeddedCluster(true), buildImages(['scs-reader'])]);
  const kubectl = await kubectlOf(cluster.kubeconfig);
  const files = { group: '${FILE}', catalogue: 'examples/hospitals/tables.yaml' };
  const group = await makeGroup('${GROUP}', measurement, true, files);
  await Promise.all([cluster.load(images), installPlugin('${GROUP}'), applySecrets(kubectl, group, SYSTEM)]);
  await installMasters(cluster.kubeconfig, group, IMAGES);
  await waitForPod(kubectl, SYSTEM, 'scs-master-2-0');
  await mastersReady({ kubectl });
  process.exit();`;

export const askCommand = (name: string): string =>
  `kubectl symphony sql --name ${name} --fresh --budget 0.5% -o csv "${COUNT}"`;

export const checkCount = async (name: string, csv: string): Promise<void> => {
  const count = Number.parseFloat(csv.split('\n')[1]!);
  const truth = await truthOf('count(*) FILTER (age > 50)');
  assert.ok(Math.abs(count - truth) < MAX_ERROR, `${name} is ${count}, not ${truth}`);
};

export const ask = async (name = `during-${Date.now()}`): Promise<void> =>
  checkCount(name, await as('institute', askCommand(name)));

const openBirch = async (): Promise<void> => {
  const options = `-n birch --people ${PATIENTS} --allow institute --table study.patient`;
  await as('birch', `kubectl symphony vault new hospital ${options} | kubectl apply -f -`);
  await importPatients(as, 'birch', patientsOf('birch'));
};

export const admitAll = async (checkout: string, joinFlags?: JoinFlags): Promise<void> => {
  await operate(`node ${checkout}/examples/hospitals/generate.ts records && kubectl symphony group use .`);
  await admitMembers(as, checkout, joinFlags);
  await exportRecords();
  await Promise.all([openAlder(checkout), openBirch()]);
};

const FIRST_ANSWER = 'kubectl symphony result first -o csv';
export const askFirst = async (): Promise<void> => {
  await ask('first');
  await as('institute', `${FIRST_ANSWER} > first.csv`);
};

export const upgradeHospitals = async (measurement: string): Promise<void> => {
  for (const name of HOSPITALS) await upgradeEnterprise(name, 'hospital', measurement);
  assert.deepEqual(await podsOf('scs-vault'), { old: 0, upgraded: 2 });
  await untilUpgraded('scs-slice');
};

export const activate = async (): Promise<void> => {
  await vote('upgrade', `--protocol ${NEWEST_PROTOCOL}`);
  await enact('now');
  await untilEnacted('upgrade');
};

const rowsOf = (csv: string): string[][] => csv.split(/\r?\n/).map((line) => line.split(','));

export const conclude = async (): Promise<void> => {
  const printedBefore = rowsOf(readFileSync(inGroup('first.csv'), 'utf8'));
  // A later release may add columns at the end.
  const rows = rowsOf(await as('institute', FIRST_ANSWER)).map((row) => row.slice(0, printedBefore[0]!.length));
  assert.deepEqual(rows, printedBefore);
  await as('institute', 'kubectl symphony verify first');
  const names = (await completedTasks()).map(({ metadata }) => metadata.name);
  const asked = names.filter((name) => name.startsWith('during-'));
  for (const name of HOSPITALS) {
    await as(name, `kubectl symphony vault log hospital -n ${name} --verify`);
    const log = await as(name, `kubectl symphony vault log hospital -n ${name} -o json`);
    for (const task of ['first', ...asked]) assert.ok(log.includes(`${task}"`), `The log of ${name} lacks ${task}.`);
  }
  say(`${asked.length} questions were answered meanwhile, and none failed.`);
};

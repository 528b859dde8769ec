/**
 * Upgrades a running pilot of the old release, without a chain, as docs/operate/upgrading.md says. An
 * analyst asks all the while, and every answer must be near the truth.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { NEWEST_PROTOCOL } from '@scs/protocol/version';
import { say } from '../../../tools/scripts/host/progress.ts';
import { admitMembers, HOSPITALS, importPatients, PATIENTS } from '../../group/pilot-members.ts';
import {
  approveAll,
  askAgainAndRunLaterStudy,
  askApproved,
  askFirstQuestions,
  assertApprovedOnce,
  assertStoredAnswersFree,
  COUNT,
  MAX_ERROR,
  openAlder,
  renewApprovals,
} from './approvals.ts';
import { deliverConsents, exportRecords, patientsOf, truthOf } from './consents.ts';
import { assertOldPluginSeesHealth, upgradePlugin, withOldPlugin } from './old-plugin.ts';
import { OLD } from './old-release.ts';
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
  upgradeMasters,
  vote,
} from './operator.ts';
import { whileAsking, type Releases, type Step, type UpgradeTrial } from './releases.ts';

const FILE = '{ name: study, profile: pilot, catalogue: catalogue.yaml, policy: { privacy: study }, chain: none }';

const setUp = `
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

const askCommand = (name: string): string =>
  `kubectl symphony sql --name ${name} --fresh --budget 0.5% -o csv "${COUNT}"`;

const checkCount = async (name: string, csv: string): Promise<void> => {
  const count = Number.parseFloat(csv.split('\n')[1]!);
  const truth = await truthOf('count(*) FILTER (age > 50)');
  assert.ok(Math.abs(count - truth) < MAX_ERROR, `${name} is ${count}, not ${truth}`);
};

const ask = async (name = `during-${Date.now()}`): Promise<void> =>
  checkCount(name, await as('institute', askCommand(name)));

const useOldPlugin = async (): Promise<void> => {
  const name = `during-${Date.now()}`;
  await checkCount(name, await as('institute', withOldPlugin(askCommand(name))));
  await completedTasks();
  await as('institute', withOldPlugin(`kubectl symphony verify ${name}`));
  await assertOldPluginSeesHealth();
};

const openBirch = async (): Promise<void> => {
  const options = `-n birch --people ${PATIENTS} --allow institute --table study.patient`;
  await as('birch', `kubectl symphony vault new hospital ${options} | kubectl apply -f -`);
  await importPatients(as, 'birch', patientsOf('birch'));
};

const admitAll = async (checkout: string): Promise<void> => {
  await operate(`node ${checkout}/examples/hospitals/generate.ts records && kubectl symphony group use .`);
  await admitMembers(as, checkout);
  await exportRecords();
  await Promise.all([openAlder(checkout), openBirch()]);
};

const FIRST_ANSWER = 'kubectl symphony result first -o csv';
const askFirst = async (): Promise<void> => {
  await ask('first');
  await as('institute', `${FIRST_ANSWER} > first.csv`);
};

const rollBack = async (): Promise<void> => {
  await operate('helm rollback scs -n scs --wait --wait-for-jobs --timeout 15m');
  assert.deepEqual(await podsOf('scs-master'), { old: 3, upgraded: 0 });
};

const upgradeHospitals = async (measurement: string): Promise<void> => {
  for (const name of HOSPITALS) await upgradeEnterprise(name, 'hospital', measurement);
  assert.deepEqual(await podsOf('scs-vault'), { old: 0, upgraded: 2 });
  await untilUpgraded('scs-slice');
};

const activate = async (): Promise<void> => {
  await vote('upgrade', `--protocol ${NEWEST_PROTOCOL}`);
  await enact('now');
  await untilEnacted('upgrade');
};

const rowsOf = (csv: string): string[][] => csv.split(/\r?\n/).map((line) => line.split(','));

const conclude = async (): Promise<void> => {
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

const steps = ({ checkout, plugin, measurement }: Releases): readonly Step[] => [
  ['an analyst and two hospitals join', () => admitAll(checkout)],
  ['alder approves statements, a fit and studies', approveAll],
  [`questions under ${OLD.name}`, () => askFirst().then(askFirstQuestions)],
  ['helm upgrade scs', () => whileAsking(ask, upgradeMasters)],
  ['helm rollback scs', () => whileAsking(ask, rollBack)],
  ['helm upgrade scs, again', () => whileAsking(ask, upgradeMasters)],
  ['the vote for the new enclaves', () => whileAsking(ask, () => enact('enclaves', `--allow ${measurement}`))],
  ['helm upgrade scs-enterprise, twice', () => whileAsking(ask, () => upgradeHospitals(measurement))],
  ['the new plugin finds the stored answers', () => upgradePlugin(plugin).then(assertStoredAnswersFree)],
  ['the approvals cover new questions', () => askApproved(50)],
  ['the old plugin works', useOldPlugin],
  [`the vote for version ${NEWEST_PROTOCOL}`, () => whileAsking(ask, activate)],
  ['the old plugin still sees a healthy group', assertOldPluginSeesHealth],
  ['the stored answers are still free', assertStoredAnswersFree],
  ['the old source brings new revocations', deliverConsents],
  ['the approvals cover fresh answers, and a study that has not run', askAgainAndRunLaterStudy],
  ["the first answer and the Vaults' logs are whole", conclude],
  ['nothing was approved twice', assertApprovedOnce],
  ['renewed approvals cost no answer, and allow no other statement', renewApprovals],
];

export const pilotUpgrade: UpgradeTrial = { setUp, steps };

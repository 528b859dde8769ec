/**
 * Upgrades a running pilot of release 6 with the two votes of docs/operate/upgrading.md. An
 * analyst asks during each step and after it, and every answer must be near the truth.
 */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { PlainFit } from '@scs/client';
import { buildPlugin } from '../../../cli/build.ts';
import { say, step } from '../../../tools/scripts/host/progress.ts';
import { kubeconfigPath } from '../../../tools/cluster/cluster.ts';
import { withDuckDb } from '../../../tools/demo/data.ts';
import { groupFolder } from '../../../tools/demo/folders.ts';
import { SYSTEM } from '../../../tools/demo/system.ts';
import { admitMembers, HOSPITALS, importPatients, PATIENTS, shellsIn } from '../../group/pilot-members.ts';
import { fromRelease6, helmUpgrade, images, loadThisRelease, upgradeEnterprises } from './releases.ts';

/** Release 6 has no pilot without a chain. */
const GROUP =
  '{ name: study, profile: pilot, catalogue: catalogue.yaml, policy: { privacy: study }, chain: { network: devnet } }';

const SET_UP = `
  import { kubectlOf } from './test/cluster/kubectl.ts';
  import { buildImages, embeddedCluster, IMAGES } from './test/demo/cluster-under-test.ts';
  import { compileContracts, installPlugin, makeGroup } from './test/demo/group.ts';
  import { mastersReady } from './test/demo/scenario.ts';
  import { applySecrets, installMasters, openSystem, SYSTEM, waitForPod } from './test/demo/system.ts';
  console.info = () => {};
  const [cluster, { images, measurement }] = await Promise.all([embeddedCluster(true), buildImages(['scs-reader'])]);
  const kubectl = await kubectlOf(cluster.kubeconfig);
  const files = { group: '${GROUP}', catalogue: 'examples/hospitals/tables.yaml' };
  const group = await makeGroup('upgrade', measurement, true, files);
  await Promise.all([cluster.load(images), installPlugin('upgrade'), applySecrets(kubectl, group, SYSTEM)]);
  await installMasters(cluster.kubeconfig, group, IMAGES);
  await Promise.all([waitForPod(kubectl, SYSTEM, 'scs-devnet-0'), compileContracts(group)]);
  const system = await openSystem(cluster.kubeconfig, group);
  await group.symphony('group', 'publish', '--release', group.folder, '--chain-url', system.chainUrl + '/v1');
  await mastersReady(system);
  system.stop();
  console.log(JSON.stringify(group.folder));
  process.exit();`;

/** Over six standard deviations of two Vaults' noise, at 2 % of the year. */
const MAX_ERROR = 150;

const upgrade = async (checkout: string, folder: string): Promise<void> => {
  const as = shellsIn(folder, kubeconfigPath());
  const fileOf = (hospital: string): string => join(folder, 'records', hospital, 'study.patient.csv');
  const truthOf = (expression: string): Promise<number> =>
    withDuckDb(async (db) => {
      const files = HOSPITALS.map((name) => `'${fileOf(name)}'`);
      const reader = await db.runAndReadAll(`SELECT ${expression} FROM read_csv([${files.join()}])`);
      return Number(reader.getRows()[0]![0]);
    });

  const tasks: string[] = [];
  /** Each question differs, because a repeated one is answered from its stored result. */
  const ask = async (): Promise<void> => {
    const age = 50 + tasks.length;
    const name = `over-${age}`;
    tasks.push(name);
    const sql = `SELECT count(*) FROM study.patient WHERE age > ${age}`;
    const csv = await as('institute', `kubectl symphony sql --name ${name} --budget 2% -o csv "${sql}"`);
    const count = Number.parseFloat(csv.split('\n')[1]!);
    const truth = await truthOf(`count(*) FILTER (age > ${age})`);
    assert.ok(Math.abs(count - truth) < MAX_ERROR, `${name} is ${count}, not ${truth}`);
  };
  const whileAsking = (title: string, work: () => Promise<unknown>): Promise<void> =>
    step(title, () => Promise.all([work(), ask()]).then(ask));
  const enact = (name: string, change: string): Promise<string> =>
    as(
      'operator',
      `kubectl symphony propose ${name} --reason "The next release" ${change} --keys keys/master-0
      kubectl symphony vote ${name} yes --keys keys/master-1
      kubectl symphony propose ${name}-now --reason "No need to wait" --close-epoch --keys keys/master-0
      kubectl symphony vote ${name}-now yes --keys keys/master-1
      kubectl wait proposal/${name} '--for=jsonpath={.status.state}=enacted' --timeout=10m`,
    );
  const openVault = async (name: string): Promise<void> => {
    const options = `-n ${name} --people ${PATIENTS} --allow institute --table study.patient`;
    await as(name, `kubectl symphony vault new hospital ${options} | kubectl apply -f -`);
    await importPatients(as, name, fileOf(name));
  };
  const firstAnswer = async (): Promise<string[][]> => {
    const csv = await as('institute', `kubectl symphony result ${tasks[0]} -o csv`);
    return csv.split(/\r?\n/).map((line) => line.split(','));
  };

  await step('an analyst and two hospitals join', async () => {
    await as('operator', `node ${checkout}/examples/hospitals/generate.ts records && kubectl symphony group use .`);
    await admitMembers(as, checkout);
    await Promise.all(HOSPITALS.map(openVault));
  });
  const measurement = await step('the images of this release', loadThisRelease);
  await step('a question under release 6', ask);
  const printedByRelease6 = await firstAnswer();

  await whileAsking('helm upgrade scs', () =>
    helmUpgrade('scs', SYSTEM, ...images('master'), '--wait', '--wait-for-jobs', '--timeout=15m'),
  );
  await whileAsking('the vote for the new enclaves', () => enact('enclaves', `--allow ${measurement}`));
  await whileAsking('helm upgrade scs-enterprise, twice', () => upgradeEnterprises(HOSPITALS, measurement));
  await buildPlugin(join(folder, 'bin/kubectl-symphony'), process.execPath);
  await whileAsking('the vote for version 7', () => enact('seventh', '--protocol 7'));

  await step('a regression that needs version 7', async () => {
    const fit = 'fit poisson --usage analytics --budget 30% --formula "died ~ sex" "SELECT * FROM study.patient"';
    const { coefficients } = JSON.parse(await as('institute', `kubectl symphony ${fit} -o json`)) as PlainFit;
    const { value, standardError } = coefficients[1]!;
    const truth = await truthOf("ln(avg(died::int) FILTER (sex = 'M') / avg(died::int) FILTER (sex = 'F'))");
    assert.ok(standardError < 0.2 && Math.abs(value - truth) < 5 * standardError, `${value} is not ${truth}`);
  });
  await step("the first answer and the Vaults' logs are whole", async () => {
    // A later release may add columns at the end.
    const rows = await firstAnswer();
    const cut = rows.map((row) => row.slice(0, printedByRelease6[0]!.length));
    assert.deepEqual(cut, printedByRelease6);
    await as('institute', `kubectl symphony verify ${tasks[0]}`);
    for (const name of HOSPITALS) {
      await as(name, `kubectl symphony vault log hospital -n ${name} --verify`);
      const log = await as(name, `kubectl symphony vault log hospital -n ${name} -o json`);
      for (const task of tasks) assert.ok(log.includes(task), `The log of ${name} lacks ${task}.`);
    }
  });
  say(`${tasks.length} questions were answered meanwhile, and none failed.`);
};

export const tryPilotUpgrade = (folder: string): Promise<void> => {
  const checkout = join(folder, 'old');
  // The members of an earlier run would remember its group.
  rmSync(groupFolder('upgrade'), { recursive: true });
  return fromRelease6<string>(checkout, SET_UP, (group) => upgrade(checkout, group));
};

/**
 * Upgrades a running group of the old release as docs/operate/upgrading.md says: one command for each
 * chart, and one vote. A submitter asks all the while, by plugin and by signer, and every answer
 * must be near the truth.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatSym, parseSym } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';
import { NEWEST_PROTOCOL } from '@scs/protocol/version';
import { say } from '../../../tools/scripts/host/progress.ts';
import { userKubeconfig } from '../../../tools/cluster/cluster.ts';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { readAnswer } from '../../../tools/demo/signer.ts';
import { enterprises, prepareData, withDuckDb, type DemoData } from '../../../tools/demo/data.ts';
import {
  applyRestingTasks,
  assertOneRunEachPeriod,
  assertTasksRest,
  endFrequentSchedule,
  rollBackEdit,
  runsOf,
  startFrequentSchedule,
  untilNextScheduledAnswer,
} from './applied-tasks.ts';
import { assertEachUsedOnce, assertSpentOnce } from './budgets.ts';
import {
  addShopper,
  addSponsor,
  collectDividends,
  collectFirstDividends,
  makeSponsorsCertificate,
  PAGE_AUTHORITY,
  saveOldProofs,
} from './dividends.ts';
import { assertOldPluginSeesHealth, upgradePlugin, withOldPlugin } from './old-plugin.ts';
import { OLD } from './old-release.ts';
import {
  account,
  as,
  chargedFor,
  completedTasks,
  enact,
  eventually,
  GROUP,
  inGroup,
  moveSigner,
  operate,
  podsOf,
  prepareSignersMove,
  retireOldEnclaves,
  untilUpgraded,
  upgradeEnterprise,
  upgradeMasters,
  upgradeMastersChart,
} from './operator.ts';
import { whileAsking, type Releases, type Step, type UpgradeTrial } from './releases.ts';
import { BURST, msPerTask } from './task-cost.ts';

/**
 * The demo, with the windows that `group new` gives by default. Only votes close its epochs, no pod
 * starts during a burst, and the Vaults serve their producers. The demo's budget would end after some
 * forty rounds of questions, which a slow upgrade outlasts.
 */
const setUp = `
  import { writeFileSync } from 'node:fs';
  import { parse } from 'yaml';
  import { demoScript, setUp } from './tools/demo/scenario.ts';
  import { issue, newAuthority } from './tools/cluster/pki/certificates.ts';
  const authority = newAuthority('page');
  const { certificate, key } = issue(authority, { user: 'localhost' }, ['127.0.0.1']);
  const stringData = { 'tls.crt': certificate, 'tls.key': key };
  const file = parse(demoScript.files.group);
  Object.assign(file.policy.windows, { answer: '2m', execution: '10m', verification: '2m' });
  file.policy.epoch.length = '2h';
  file.policy.privacy.subjectLimitMicroRho.marketing *= 4;
  const { group, chainUrl } = await setUp('${GROUP}', undefined, {
    ...demoScript,
    files: { ...demoScript.files, group: JSON.stringify(file) },
    withSigner: true,
    unusedImages: ['scs-reader'],
    enterpriseValues: ['--set', 'subjectRights.enabled=true,slices.warm.most=1'],
    manifest: (group, name) => {
      const vault = parse(demoScript.manifest(group, name));
      vault.spec.rights = { tlsSecret: 'rights-tls', subjectKeys: true };
      const metadata = { name: 'rights-tls', namespace: name };
      const secret = { apiVersion: 'v1', kind: 'Secret', type: 'kubernetes.io/tls', metadata, stringData };
      return [secret, vault].map((object) => JSON.stringify(object)).join('\\n---\\n');
    },
  });
  writeFileSync(group.folder + '/${PAGE_AUTHORITY}', authority.certificate);
  await group.symphony('account', 'deposit', '5000', '--keys', group.keys('submitter-roastery'), '--chain-url', chainUrl + '/v1');
  process.exit();`;

interface Cell {
  readonly label: string;
  readonly count: number;
}

/** The exact answer to examples/campaign/task.yaml. */
const trueAnswer = ({ records, consents }: DemoData): Promise<readonly Cell[]> =>
  withDuckDb(async (db) => {
    const union = (files: DemoData['records']): string =>
      enterprises.map((name) => `FROM '${files[name]}'`).join(' UNION ALL ');
    const reader = await db.runAndReadAll(`
      SELECT CASE WHEN "household.age" IN ('19-24', '25-34', '35-44') THEN 'under_45'
        WHEN "household.age" IS NULL THEN 'unknown' ELSE '45_and_over' END, count(DISTINCT subject)
      FROM (${union(records)})
      WHERE "purchase.commodity" = 'COFFEE' AND "purchase.day" >= DATE '2017-10-04' AND "purchase.day" < DATE '2018-01-02'
        AND subject IN (SELECT subject FROM (${union(consents)}) WHERE usage = 'marketing'
          GROUP BY subject HAVING arg_max(state, time) = 'granted')
      GROUP BY 1`);
    return reader.getRows().map(([label, count]) => ({ label: String(label), count: Number(count) }));
  });

/** Six standard deviations of three Vaults' noise at epsilon 0.1. */
const MAX_ERROR = 150;
/** A noised count below this is suppressed. The smallest true one is three deviations above it. */
const THRESHOLD = 60;

const asSubmitter = (script: string): Promise<string> =>
  as(
    'roastery',
    `export KUBECONFIG='${userKubeconfig('roastery')}' SCS_GENESIS=genesis.bin SCS_KEYS=keys/submitter-roastery
    ${script}`,
  );

const writeQuestions = (checkout: string): void => {
  const example = readFileSync(join(checkout, 'examples/campaign/task.yaml'), 'utf8');
  writeFileSync(inGroup('task.yaml'), example.replace('epsilon: "0.5"', 'epsilon: "0.1"'));
  writeFileSync(inGroup('cheap.yaml'), example.replace('epsilon: "0.5"', 'epsilon: "0.02"'));
};

const cellsIn = (printed: string): readonly Cell[] => (JSON.parse(printed) as { cells: readonly Cell[] }).cells;

const checkCounts = async (name: string, printed: string): Promise<void> => {
  const cells = cellsIn(printed);
  for (const { label, count } of await prepareData().then(trueAnswer)) {
    const found = cells.find((cell) => cell.label === label)?.count;
    const error = found === undefined ? count - THRESHOLD : Math.abs(found - count);
    assert.ok(error < MAX_ERROR, `${name}: ${label} is ${found ?? 'suppressed'}, not ${count}`);
  }
};
const checkAnswer = async (name: string): Promise<void> =>
  checkCounts(name, await asSubmitter(`kubectl symphony result task/${name} -n roastery -o json`));

const askByPlugin = async (name: string): Promise<void> => {
  await asSubmitter(`kubectl symphony submit -f task.yaml --name ${name} --wait`);
  await checkAnswer(name);
};

const FIRST_APPLIED = 'applied-first';
/** The names of the Tasks that went to the signer. */
const applied = new Set<string>();

const applyTask = async (name: string): Promise<void> => {
  applied.add(name);
  await asSubmitter(`sed 's/name: coffee-by-age/name: ${name}/' task.yaml | kubectl apply -f -`);
};

const signersAnswer = async (name: string): Promise<string> => {
  await asSubmitter(`kubectl wait -n roastery task/${name} --for=condition=Ready --timeout=10m`);
  const printed = await readAnswer(await kubectlOf(userKubeconfig('roastery')), name, 'result.json');
  await checkCounts(name, printed);
  return printed;
};

const askBySigner = (name: string): Promise<string> => applyTask(name).then(() => signersAnswer(name));

const ask = async (): Promise<void> => {
  await Promise.all([askByPlugin(`during-${Date.now()}`), askBySigner(`during-applied-${Date.now()}`)]);
};

/** The old signer signs a Task just before its move, during which only the plugin asks. */
const moveBusySigner = async (): Promise<void> => {
  const name = `during-applied-${Date.now()}`;
  await applyTask(name);
  await asSubmitter(`kubectl wait -n roastery task/${name} --for=jsonpath='{.status.signer.task}' --timeout=10m`);
  await whileAsking(() => askByPlugin(`during-${Date.now()}`), moveSigner);
  await signersAnswer(name);
};

const useOldPlugin = async (): Promise<void> => {
  const name = `during-${Date.now()}`;
  const printed = await asSubmitter(
    withOldPlugin(`kubectl symphony submit -f task.yaml --name ${name} --wait >&2
    kubectl wait -n roastery task/${name} --for=jsonpath='{.status.state}'=completed --timeout=10m >&2
    kubectl symphony verify ${name} -n roastery >&2
    kubectl symphony result task/${name} -n roastery -o json`),
  );
  await checkCounts(name, printed);
  await assertOldPluginSeesHealth();
};

/** After the vote, the old plugin can't verify a result. */
const askWithOutdatedPlugin = async (): Promise<void> => {
  const name = `during-${Date.now()}`;
  await asSubmitter(withOldPlugin(`kubectl symphony submit -f task.yaml --name ${name} --wait`));
  await checkAnswer(name);
  await assertOldPluginSeesHealth();
};

const escrow = async (): Promise<bigint> =>
  parseSym((await account<{ escrow: string }>('keys/submitter-roastery')).escrow);

/** The new plugin must plan nothing that the enclaves of its day can't run. */
const askInSql = async (): Promise<void> => {
  const sql = 'SELECT age_group, count(*) FROM retail.purchase GROUP BY 1';
  const flags = '-n roastery --usage marketing --epsilon 0.3 --fresh';
  assert.match(await asSubmitter(`kubectl symphony sql "${sql}" ${flags}`), /under_45 +\d/);
};

const burst = async (): Promise<number> => {
  await asSubmitter(`for i in $(seq ${BURST}); do
      kubectl symphony sign -f cheap.yaml --name timed-${Date.now()}-$i; echo ---
    done > burst.yaml`);
  return msPerTask(() =>
    asSubmitter(`kubectl create -f burst.yaml
      kubectl wait -f burst.yaml --for=jsonpath='{.status.state}'=completed --timeout=10m`),
  );
};

const failOneMaster = async (): Promise<void> => {
  await upgradeMastersChart('--set masters.resources.requests.cpu=1000');
  await eventually('the rollout to wait', async () => {
    const log = await operate('kubectl -n scs logs -l app.kubernetes.io/name=scs-rollout || true');
    return log.includes('no other is restarted');
  });
  assert.deepEqual(await podsOf('scs-master'), { old: 2, upgraded: 1 });
};

const steps = ({ checkout, plugin, measurement }: Releases): readonly Step[] => {
  const costs: number[] = [];
  let deposited = 0n;
  let firstApplied = '';
  let beforeUpgrade: readonly Task[] = [];
  let activatedAtMs = 0;
  const measuring: readonly Step[] = [
    ['a burst that warms the programs up', burst],
    ['the cost of a Task', async () => costs.push(await burst())],
  ];
  const begin = async (): Promise<void> => {
    writeQuestions(checkout);
    await operate('kubectl symphony group use .');
    await addShopper();
    await addSponsor(checkout);
    deposited = await escrow();
    await askByPlugin('first');
    firstApplied = await askBySigner(FIRST_APPLIED);
  };
  const closeLastOldEpoch = async (): Promise<void> => {
    await saveOldProofs();
    beforeUpgrade = await completedTasks();
  };
  const upgradeEnterprises = async (): Promise<void> => {
    for (const name of enterprises) await upgradeEnterprise(name, 'shoppers', measurement);
    await untilUpgraded('scs-sponsor');
    assert.deepEqual(await podsOf('scs-vault'), { old: 0, upgraded: 3 });
    assert.equal((await podsOf('scs-slice')).upgraded, 0);
  };
  const activate = async (): Promise<void> => {
    await enact('upgrade', `--allow ${measurement} --protocol ${NEWEST_PROTOCOL}`);
    activatedAtMs = Date.now();
    await untilUpgraded('scs-slice');
  };
  const conclude = async (): Promise<void> => {
    await checkAnswer('first');
    await asSubmitter('kubectl symphony verify first -n roastery');
    await asSubmitter(`kubectl delete -n roastery task/${FIRST_APPLIED} --cascade=foreground`);
    assert.deepEqual(cellsIn(await askBySigner(FIRST_APPLIED)), cellsIn(firstApplied));
    const tasks = await completedTasks();
    assert.equal(deposited - (await escrow()), chargedFor(tasks));
    say(`The escrow has paid ${formatSym(chargedFor(tasks))} SYM for ${tasks.length} Tasks.`);
    await assertEachUsedOnce(tasks);
    for (const name of applied) assert.equal(runsOf(name).length, 1, name);
    assertOneRunEachPeriod();
    const asked = tasks.filter(({ metadata }) => metadata.name.startsWith('during-'));
    say(`${asked.length} questions were answered meanwhile, and none failed.`);
    say(`A Task takes ${(costs[1]! / costs[0]!).toFixed(2)} times the CPU time of ${OLD.name}.`);
  };
  return [
    [`a question under ${OLD.name}`, begin],
    ['its signer gets a yearly, an edited and a stalled Task', applyRestingTasks],
    ['the shopper collects through its sponsor', collectFirstDividends],
    ...measuring,
    [`${OLD.name} publishes more dividends`, closeLastOldEpoch],
    ['its signer gets a frequent schedule', startFrequentSchedule],
    ['a master that does not come back stops the upgrade', () => whileAsking(ask, failOneMaster)],
    ['helm upgrade scs', () => whileAsking(ask, () => upgradeMasters('--set masters.resources.requests.cpu=100m'))],
    ["Helm names the signer's move, and the old one runs on", () => whileAsking(ask, prepareSignersMove)],
    ['the signer moves away from its answers', moveBusySigner],
    ['the new signer leaves the resting Tasks alone', assertTasksRest],
    ['a certificate for the sponsor', makeSponsorsCertificate],
    ['helm upgrade scs-enterprise, three times', () => whileAsking(ask, upgradeEnterprises)],
    ['the old plugin works', () => upgradePlugin(plugin).then(useOldPlugin)],
    ['no budget was spent twice', () => assertSpentOnce(beforeUpgrade)],
    ['the new plugin asks the old enclaves', askInSql],
    [`the vote for the new enclaves and version ${NEWEST_PROTOCOL}`, () => whileAsking(ask, activate)],
    ['a question in SQL, under that version', askInSql],
    ['the new plugin prints what the old one has paid for', askWithOutdatedPlugin],
    ['the schedule runs again', () => untilNextScheduledAnswer(activatedAtMs).then(endFrequentSchedule)],
    ['the resting Tasks are still answered, and a rollback is free', () => assertTasksRest().then(rollBackEdit)],
    ['the vote that retires the old enclaves', () => whileAsking(ask, retireOldEnclaves)],
    ...measuring,
    ['the shopper collects all other dividends', collectDividends],
    ['the first answers are whole, and nothing was paid twice', conclude],
  ];
};

export const groupUpgrade: UpgradeTrial = { from: OLD, setUp, steps };

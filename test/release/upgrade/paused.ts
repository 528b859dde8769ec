/** Upgrades a pilot of an earlier release with a pause, as "Step up from a version below 10" in upgrading.md says. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { NEWEST_PROTOCOL } from '@scs/protocol/version';
import { repository } from '../../../tools/release/artefact.ts';
import {
  approveAll,
  askAgainAndRunLaterStudy,
  askFirstQuestions,
  assertStoredAnswersFree,
  renewApprovals,
} from './approvals.ts';
import { deliverConsents, untilAlder } from './consents.ts';
import { upgradePlugin } from './old-plugin.ts';
import { EARLIER } from './old-release.ts';
import { as, completedTasks, enact, eventually, operate, retireOldEnclaves, upgradeMasters } from './operator.ts';
import { activate, admitAll, ask, askFirst, conclude, setUp, upgradeHospitals } from './pilot-steps.ts';
import type { Releases, Step, UpgradeTrial } from './releases.ts';

/** The earlier release's `join` takes no digest. */
const noJoinFlags = (): string => '';

const listOpenTasks = (): Promise<string> => {
  const page = readFileSync(join(repository, 'docs/operate/upgrading.md'), 'utf8');
  return operate(`${/kubectl get tasks -A --field-selector .*/.exec(page)![0]} -o name`);
};

const pause = async (): Promise<void> => {
  await completedTasks();
  assert.equal(await listOpenTasks(), '');
};

/** The earlier release's example reads one file of consents, which would stop the upgraded Vault. */
const followDoctor = async (): Promise<void> => {
  const isNamed = async (): Promise<boolean> =>
    (await as('alder', 'kubectl symphony doctor -n alder 2>&1 || true')).includes('single-file-consents');
  assert.ok(await isNamed());
  await as(
    'alder',
    `sed -i 's/path: consents.csv/&\\n      whole: true/' alder/example.yaml alder/vault.yaml
    kubectl apply -f alder/vault.yaml`,
  );
  await untilAlder('the changed source', () => true);
  assert.ok(!(await isNamed()));
};

const EARLY = 'during-the-pause';

/** An analyst who asks too early waits for the vote, and then gets her answer. */
const voteWhileOneWaits = async (): Promise<void> => {
  const voteOnceItWaits = async (): Promise<void> => {
    await eventually('the question to wait for the vote', async () => {
      const task = await operate(`kubectl get -n analysts task/${EARLY} --ignore-not-found -o json`);
      return task.includes('WaitingForProtocol');
    });
    assert.match(await listOpenTasks(), new RegExp(EARLY));
    await activate();
  };
  await Promise.all([ask(EARLY), voteOnceItWaits()]);
};

const steps = ({ checkout, plugin, measurement }: Releases): readonly Step[] => [
  ['an analyst and two hospitals join', () => admitAll(checkout, noJoinFlags)],
  ['alder approves statements, a fit and studies', approveAll],
  [`questions under ${EARLIER.name}`, () => askFirst().then(askFirstQuestions)],
  ['no Task is open', pause],
  ['the new plugin', () => upgradePlugin(plugin)],
  ['alder takes the step that doctor names', followDoctor],
  ['helm upgrade scs', upgradeMasters],
  ['the vote for the new enclaves', () => enact('enclaves', `--allow ${measurement}`)],
  ['helm upgrade scs-enterprise, twice', () => upgradeHospitals(measurement)],
  [`the vote for version ${NEWEST_PROTOCOL}`, voteWhileOneWaits],
  ['the stored answers are still free', assertStoredAnswersFree],
  ['the old source brings new revocations', deliverConsents],
  ['the approvals cover fresh answers, and a study that has not run', askAgainAndRunLaterStudy],
  ['the vote that retires the old enclaves', retireOldEnclaves],
  ["the first answer and the Vaults' logs are whole", conclude],
  // This step leaves a rejected Task, for whose completion the others would wait.
  ['renewed approvals cover new questions, and allow no other statement', renewApprovals],
];

export const pausedUpgrade: UpgradeTrial = { from: EARLIER, setUp, steps };

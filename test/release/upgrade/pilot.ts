/**
 * Upgrades a running pilot of the old release, without a chain, as docs/operate/upgrading.md says. An
 * analyst asks all the while, and every answer must be near the truth.
 */
import assert from 'node:assert/strict';
import { NEWEST_PROTOCOL } from '@scs/protocol/version';
import {
  approveAll,
  askAgainAndRunLaterStudy,
  askApproved,
  askFirstQuestions,
  assertApprovedOnce,
  assertStoredAnswersFree,
  renewApprovals,
} from './approvals.ts';
import { deliverConsents } from './consents.ts';
import { assertOldPluginSeesHealth, upgradePlugin, withOldPlugin } from './old-plugin.ts';
import { OLD } from './old-release.ts';
import { as, completedTasks, enact, operate, podsOf, retireOldEnclaves, upgradeMasters } from './operator.ts';
import {
  activate,
  admitAll,
  ask,
  askCommand,
  askFirst,
  checkCount,
  conclude,
  setUp,
  upgradeHospitals,
} from './pilot-steps.ts';
import { whileAsking, type Releases, type Step, type UpgradeTrial } from './releases.ts';

const useOldPlugin = async (): Promise<void> => {
  const name = `during-${Date.now()}`;
  await checkCount(name, await as('institute', withOldPlugin(askCommand(name))));
  await completedTasks();
  await as('institute', withOldPlugin(`kubectl symphony verify ${name}`));
  await assertOldPluginSeesHealth();
};

const rollBack = async (): Promise<void> => {
  await operate('helm rollback scs -n scs --wait --wait-for-jobs --timeout 15m');
  assert.deepEqual(await podsOf('scs-master'), { old: 3, upgraded: 0 });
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
  ['the vote that retires the old enclaves', () => whileAsking(ask, retireOldEnclaves)],
  ["the first answer and the Vaults' logs are whole", conclude],
  ['nothing was approved twice', assertApprovedOnce],
  ['renewed approvals cost no answer, and allow no other statement', renewApprovals],
];

export const pilotUpgrade: UpgradeTrial = { from: OLD, setUp, steps };

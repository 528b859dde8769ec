/** The scenarios of `make tour`, which follow the demo's first answer. */
import { readFileSync } from 'node:fs';
import { step } from '../scripts/host/progress.ts';
import { askJoined, JOINED_QUESTIONS, openClub } from './campaign-lift.ts';
import { joinByVote, leaveInOrder, releasedBy } from './joining.ts';
import { say, title } from './narration.ts';
import { refusals } from './refusals.ts';
import { besideTruth, settledReport, totalFee, verifyReport } from './report.ts';
import { campaign, slicePods, type DemoScenario } from './scenario.ts';
import { SYSTEM } from './system.ts';
import { joinedTables } from './truth.ts';

/** The stories load the Vault's and the reader's packages, which `make demo` does without. */
const showStories = async (scenario: DemoScenario): Promise<string> =>
  (await import('./stories/stories.ts')).showStories(scenario);

const showProof = async (scenario: DemoScenario): Promise<void> => {
  const [, { metadata, status }] = await settledReport(scenario);
  say(`The signed task/${metadata.name} went through these states, each at a height of the masters' log:`);
  for (const { state, height } of status?.history ?? []) say(`  ${state.padEnd(20)} ${height}`);
  say('These pods serve Tasks now:');
  for (const pod of await slicePods(scenario))
    say(`  ${pod.namespace}/${pod.name}  ${pod.role}: ${pod.containers.join(' + ')}`);
  say('\n$ kubectl symphony verify');
  say(await verifyReport(scenario));
};

const showFees = async (scenario: DemoScenario): Promise<void> => {
  const { group, chainUrl, kubeconfig } = scenario;
  say(`The report cost ${totalFee(await settledReport(scenario))}. After all Tasks so far, the accounts hold:`);
  for (const identity of ['submitter-roastery', 'enterprise-alder', 'enterprise-birch', 'enterprise-cedar']) {
    const access = ['--keys', group.keys(identity), '--chain-url', `${chainUrl}/v1`, '--kubeconfig', kubeconfig];
    const account = JSON.parse(await group.symphony('account', ...access, '-o', 'json')) as Record<string, string>;
    say(`${identity.padEnd(20)} escrow ${account['escrow']?.padEnd(14)} claimable ${account['claimable']}`);
  }
};

/** This leaves enough of the epoch's privacy budget for the reader to ask the other joins. */
const JOIN_EPSILON = '0.25';
const showJoin = async (scenario: DemoScenario): Promise<void> => {
  say("The roastery's loyalty club opens a Vault with its members' hashed e-mail addresses, which are made up.");
  say('The masters vote to add its table, and to allow joins with the purchases.');
  await step("opening the club's Vault", () => openClub(scenario));
  say(`\n$ kubectl symphony sql -f examples/campaign-lift/overlap.sql --epsilon ${JOIN_EPSILON}`);
  say(readFileSync(JOINED_QUESTIONS.overlap, 'utf8'));
  const json = await step('matching four Vaults', () => askJoined(scenario, 'overlap', JOIN_EPSILON, 'json'));
  say(await step('computing the truth', () => besideTruth(scenario, json, joinedTables)));
  say('The truth comes from the pooled rows of those who consent to matching.');
  say("docs/guides/joins.md goes on to a campaign's reach, attribution and lift.");
};

const showJoining = async (scenario: DemoScenario): Promise<void> => {
  const { during, after } = await step('the retailer joins', () => joinByVote(scenario, campaign(), say));
  for (const task of [during, after]) say(`task ${task.metadata.name} was answered by ${releasedBy(task).join(', ')}`);
  if (releasedBy(after).length !== 4) throw new Error(`expected four Vaults to answer: ${after.status?.message}`);
  await step('the retailer leaves', () => leaveInOrder(scenario, after, say));
};

const showRefusals = async (scenario: DemoScenario): Promise<void> => {
  for (const refusal of refusals) {
    say(`- ${refusal.what}`);
    const seen = await step('the masters decide', () => refusal.show(scenario));
    for (const line of seen.lines) say(`    ${line}`);
    if (!seen.asExpected) throw new Error(`expected ${refusal.expected}`);
  }
};

const showMasters = async (scenario: DemoScenario): Promise<void> => {
  say('$ kubectl symphony masters');
  say(
    (await scenario.group.trySymphony(['masters', '-n', SYSTEM], { KUBECONFIG: scenario.kubeconfig })).stdout.trimEnd(),
  );
};

const AFTER_STORIES = [
  { heading: "The report's proof, from its SQL to its transaction", show: showProof },
  { heading: 'Who paid, and who earned', show: showFees },
  { heading: 'A join finds the same person in two Vaults', show: showJoin },
  { heading: 'A fourth retailer is voted in while a Task runs, serves, and leaves', show: showJoining },
  { heading: 'What is refused, and what it says', show: showRefusals },
  { heading: 'The state of the three masters', show: showMasters },
];

export const playTour = async (scenario: DemoScenario): Promise<void> => {
  const parts = AFTER_STORIES.length + 1;
  title(`[1/${parts}] Three stories about Ann, who shops at alder`);
  const pageDirections = await showStories(scenario);
  say(`\n${pageDirections}`);
  for (const [i, { heading, show }] of AFTER_STORIES.entries()) {
    title(`[${i + 2}/${parts}] ${heading}`);
    await show(scenario);
  }
  say(`\n${pageDirections}`);
};

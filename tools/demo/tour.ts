/** The scenarios of `make tour`, which follow the demo's first answer. */
import { readFileSync } from 'node:fs';
import { step } from '../scripts/host/progress.ts';
import { askJoined, JOINED_QUESTIONS, openClub, optionsOf, type JoinedQuestion } from './campaign-lift.ts';
import { joinByVote, leaveInOrder, releasedBy } from './joining.ts';
import { say, title } from './narration.ts';
import { refusals } from './refusals.ts';
import { asRoastery, besideTruth, REPORT_TASK } from './report.ts';
import { campaign, followToEnd, slicePods, type DemoScenario } from './scenario.ts';
import { signedNameOf } from './signer.ts';
import { SYSTEM } from './system.ts';
import { joinedTables } from './truth.ts';

/** The stories load the Vault's and the reader's packages, which `make demo` does without. */
const showStories = async (scenario: DemoScenario): Promise<void> =>
  (await import('./stories/stories.ts')).showStories(scenario);

const showSettlement = async (scenario: DemoScenario): Promise<void> => {
  const signed = await signedNameOf(scenario.kubectl, REPORT_TASK);
  title(`The states of the report's signed task/${signed}, until it is settled on chain`);
  const { status } = await followToEnd(scenario, signed, 300_000, ({ state, height }) =>
    say(`${state.padEnd(20)} height ${height}`),
  );
  if (status?.state !== 'completed') throw new Error(`the task ended ${status?.state}: ${status?.message}`);
  say(`settled in batch ${status.settlement?.batch}, transaction ${status.settlement?.transaction}`);
  say('pods of slices:');
  for (const pod of await slicePods(scenario))
    say(`  ${pod.namespace}/${pod.name}  ${pod.role}: ${pod.containers.join(' + ')}`);
  title('kubectl symphony verify: the chain of proof, from SQL to transaction');
  say(await asRoastery(scenario, 'verify', `task/${REPORT_TASK}`, '--chain-url', `${scenario.chainUrl}/v1`));
};

const showFees = async (scenario: DemoScenario): Promise<void> => {
  const { group, chainUrl, kubectl } = scenario;
  title("The report's fee, and the accounts after all Tasks so far");
  const signed = await signedNameOf(kubectl, REPORT_TASK);
  const fee = JSON.parse(
    await kubectl('get', 'task', '-n', 'roastery', signed, '-o', 'jsonpath={.status.fee}'),
  ) as Record<string, string>;
  say(
    `locked at most ${fee['maximum']} SYM, quoted ${fee['quoted']}, charged ${fee['charged']}, freed ${fee['freed']}`,
  );
  for (const identity of ['submitter-roastery', 'enterprise-alder', 'enterprise-birch', 'enterprise-cedar']) {
    const { stdout } = await group.trySymphony(
      ['account', '--keys', group.keys(identity), '--chain-url', `${chainUrl}/v1`, '-o', 'json'],
      {
        KUBECONFIG: scenario.kubeconfig,
      },
    );
    const account = JSON.parse(stdout) as Record<string, string>;
    say(`${identity.padEnd(20)} escrow ${account['escrow']?.padEnd(14)} claimable ${account['claimable']}`);
  }
};

/**
 * The four questions together fit into one epoch's privacy budget. Attribution and lift get more of
 * it, because few people buy within a campaign's two weeks.
 */
const JOINED_EPSILON = { overlap: '0.25', reach: '0.2', attribution: '0.7', lift: '0.6' } as const;
const showCampaign = async (scenario: DemoScenario): Promise<void> => {
  title("The same person in two Vaults: the roastery's loyalty club measures its campaigns (examples/campaign-lift)");
  say(
    'The campaigns and purchases are real. Addresses, members, consents and who shops at several retailers are made up.',
  );
  say('The data have no hold-out: "held out" are the members who were not chosen, so the lift includes that choice.');
  say('The truth beside each answer comes from the pooled rows of those who consent to matching.');
  say(
    await step('the masters approve joins of two domains, and the club opens a Vault with hashed addresses', () =>
      openClub(scenario),
    ),
  );
  for (const [name, file] of Object.entries(JOINED_QUESTIONS) as [JoinedQuestion, string][]) {
    const options = optionsOf(name, JOINED_EPSILON[name]).map((word) => (word.includes('(') ? `'${word}'` : word));
    title(`kubectl symphony sql -f examples/campaign-lift/${name}.sql ${options.join(' ')}`);
    say(readFileSync(file, 'utf8'));
    const json = await step('four Vaults seal their rows to the joiner', () =>
      askJoined(scenario, name, JOINED_EPSILON[name], 'json'),
    );
    say(`\n${await besideTruth(scenario, json, joinedTables)}`);
  }
};

const showJoining = async (scenario: DemoScenario): Promise<void> => {
  title('A fourth retailer applies, is voted in while a task runs, serves, and leaves');
  const { during, after } = await joinByVote(scenario, campaign(), say);
  for (const task of [during, after]) say(`task ${task.metadata.name} was answered by ${releasedBy(task).join(', ')}`);
  if (releasedBy(after).length !== 4) throw new Error(`expected four Vaults to answer: ${after.status?.message}`);
  await leaveInOrder(scenario, after, say);
};

const showRefusals = async (scenario: DemoScenario): Promise<void> => {
  title('What is refused, and what it says');
  for (const refusal of refusals) {
    const seen = await step(refusal.what, () => refusal.show(scenario));
    for (const line of seen.lines) say(`    ${line}`);
    if (!seen.asExpected) throw new Error(`expected ${refusal.expected}`);
  }
};

const showMasters = async (scenario: DemoScenario): Promise<void> => {
  title('kubectl symphony masters: how far each is, and who proposes next');
  say(
    (await scenario.group.trySymphony(['masters', '-n', SYSTEM], { KUBECONFIG: scenario.kubeconfig })).stdout.trimEnd(),
  );
};

interface TourScenario {
  /** The line with which the demo announces the scenario. */
  readonly about: string;
  readonly show: (scenario: DemoScenario) => Promise<void>;
}
export const TOUR: readonly TourScenario[] = [
  { about: 'a person who uploads a receipt, gets a coupon, and is paid when a model is trained', show: showStories },
  { about: "the report's settlement on the chain, and its proof line by line", show: showSettlement },
  { about: 'who paid for the report, and who earned', show: showFees },
  { about: 'the same person in two Vaults: overlap, reach, attribution and lift', show: showCampaign },
  { about: 'a fourth retailer, who is voted in while a task runs', show: showJoining },
  { about: `${refusals.length} refusals, each with what to change`, show: showRefusals },
  { about: 'the state of the three masters', show: showMasters },
];

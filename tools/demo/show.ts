/** The demo's narration: it installs a group, asks the report, and hands over to the reader. */
import type { ProofCheck } from '@scs/client/tasks';
import { kubectlOf } from '../cluster/kubectl.ts';
import { step } from '../scripts/host/progress.ts';
import { withClub } from './campaign-lift.ts';
import type { DemoData } from './data.ts';
import { hasPlugin, installPlugin } from './group.ts';
import { withFreePlace } from './joining.ts';
import { say, title } from './narration.ts';
import { ownQuestion } from './own-question.ts';
import { proofSummary } from './proof-summary.ts';
import { asRoastery, besideTruth, boundsCost, REPORT_TASK, reportManifest } from './report.ts';
import { resumeDemo } from './resume.ts';
import { demoScript, setUp, type DemoScenario } from './scenario.ts';
import { readAnswer, untilAnswered } from './signer.ts';
import { pageAddress } from './stories/page-address.ts';
import { NAMESPACES, TEE_LABEL } from './system.ts';
import { TOUR } from './tour.ts';
import { purchaseView } from './truth.ts';

/**
 * Names the demo's group. Each cluster has its own keys, so a demo on one leaves the demo on
 * another usable.
 */
const groupNameOf = (context: string | undefined): string => (context ? `demo-${encodeURIComponent(context)}` : 'demo');

const announceChanges = (context: string): void => {
  say(`The demo takes any cluster of kind that has no other installation of SCS. In ${context} it will:`);
  say(`- make the namespaces ${NAMESPACES.join(', ')}, replacing only those of an earlier demo;`);
  say("- add SCS's resource definitions, cluster roles and admission policies;");
  say(`- load its images onto every node, and label the nodes ${TEE_LABEL}=true.`);
  say('All of that stays until you delete the cluster.');
};

/** The genesis has room for the enterprises that the tour adds. */
const install = async (context: string | undefined, records: Promise<unknown>): Promise<DemoScenario> => {
  if (context) announceChanges(context);
  const files = withClub(await withFreePlace());
  const prepare = (): Promise<DemoData> => records.then(demoScript.prepare);
  return setUp(groupNameOf(context), context, {
    ...demoScript,
    prepare,
    files,
    unusedImages: ['scs-reader'],
    withoutPlugin: true,
    withSigner: true,
  });
};

const askReport = async (scenario: DemoScenario): Promise<void> => {
  const kubectl = await kubectlOf(scenario.as.roastery);
  const manifest = reportManifest();
  title('kubectl apply -f -: two questions in one Task');
  say(manifest);
  const { status } = await step('the signer finds the bounds, asks, and verifies the result', async () => {
    await kubectl.applyText(manifest);
    return untilAnswered(scenario, REPORT_TASK);
  });
  const json = await readAnswer(kubectl, REPORT_TASK, 'result.json');
  const text = await besideTruth(scenario, json, purchaseView);
  title(`The answer, from Secret ${REPORT_TASK}-result, beside the truth`);
  say('The truth is the same SQL on the raw files, with the same consents. In a real group nobody sees it.\n');
  say(text);
  const boundsTask = scenario.tasks.get('roastery', `${status?.signer?.task}-1`);
  if (boundsTask) say(boundsCost(boundsTask));
};

/** `verify` fails, and the demo with it, if any check does. */
const summarizeProof = async (scenario: DemoScenario): Promise<void> => {
  title(`kubectl symphony verify task/${REPORT_TASK}: the proof in short, without waiting for the chain`);
  const printed = await asRoastery(scenario, 'verify', `task/${REPORT_TASK}`, '-o', 'json');
  say(proofSummary((JSON.parse(printed) as { checks: ProofCheck[] }).checks));
};

const announceTour = (context: string | undefined): void => {
  const command = context ? `make tour CONTEXT=${context}` : 'make tour';
  title(`\`${command}\` goes on from here, and shows:`);
  for (const { about } of TOUR) say(`- ${about}`);
};

const handOver = async (scenario: DemoScenario, context: string | undefined): Promise<void> => {
  const removal = context ? `kind delete cluster --name ${context.slice('kind-'.length)}` : 'make clean-cluster';
  title(`Done. The cluster goes on until \`${removal}\` removes it.`);
  say(`To look around as its administrator: kubectl --kubeconfig ${scenario.kubeconfig} get scp -A`);
  say('The shell below also has the plugin: kubectl symphony tables shows what you can ask.');
  title('Now ask a question of your own, as the submitter. Paste this into a shell:');
  say(await ownQuestion(scenario, context === undefined));
};

const buildPlugin = (context: string | undefined): Promise<void> => {
  say();
  return step('the plugin kubectl-symphony, for your own questions', () => installPlugin(groupNameOf(context)));
};

/** Plays `make demo`. */
const showFirstAnswer = async (context: string | undefined, records: Promise<unknown>): Promise<void> => {
  const scenario = await install(context, records);
  try {
    await askReport(scenario);
    await summarizeProof(scenario);
    await buildPlugin(context);
    announceTour(context);
    await handOver(scenario, context);
  } finally {
    scenario.stop();
  }
};

/** Plays `make tour`, on the group that the demo left if that is possible. */
const showTour = async (context: string | undefined, records: Promise<unknown>): Promise<void> => {
  await records;
  const resumed = await resumeDemo(groupNameOf(context), context);
  if (!resumed) title('The tour needs a demo that has had no tour yet, so it starts a new one.');
  const scenario = resumed ?? (await install(context, records));
  try {
    if (!resumed) await askReport(scenario);
    if (!resumed || !hasPlugin(scenario.group)) await buildPlugin(context);
    for (const { show } of TOUR) await show(scenario);
    await handOver(scenario, context);
    title("Or open Ann's page in a browser on this machine:");
    say(await pageAddress(scenario, context === undefined));
  } finally {
    scenario.stop();
  }
};

/**
 * `context` is the kubectl context of a kind cluster, or undefined for the embedded cluster.
 * `records` ends when another process has prepared the records, or has failed to.
 */
export const showDemo = (context: string | undefined, tour: boolean, records: Promise<unknown>): Promise<void> =>
  tour ? showTour(context, records) : showFirstAnswer(context, records);

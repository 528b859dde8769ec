/** The demo's narration: it installs a group, asks the report, and hands over to the reader. */
import { rmSync } from 'node:fs';
import type { ProofCheck } from '@scs/client/tasks';
import { kubectlOf } from '../cluster/kubectl.ts';
import { step } from '../scripts/host/progress.ts';
import { withClub } from './campaign-lift.ts';
import type { DemoData } from './data.ts';
import { installPlugin } from './group.ts';
import { withFreePlace } from './joining.ts';
import { say, title } from './narration.ts';
import { ownQuestion, prepareShell, shellFile } from './own-question.ts';
import { proofSummary } from './proof-summary.ts';
import { besideTruth, REPORT_TASK, reportManifest, settledReport, totalFee, verifyReport } from './report.ts';
import { resumeDemo } from './resume.ts';
import { demoScript, setUp, type DemoScenario } from './scenario.ts';
import { readAnswer, untilAnswered } from './signer.ts';
import { loadCoffee, loadOtherPurchases } from './staged-records.ts';
import { NAMESPACES, TEE_LABEL } from './system.ts';
import { playTour } from './tour.ts';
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

/** introduction.mjs announces the first step, in which npm installs. */
const announceStep = (number: number, text: string): void => title(`[${number}/5] ${text}`);

/** The genesis has room for the enterprises that the tour adds. */
const install = async (context: string | undefined, records: Promise<unknown>): Promise<DemoScenario> => {
  announceStep(2, context ? 'Build the images, and load them into kind' : 'Start Kubernetes, and build the images');
  if (context) announceChanges(context);
  const files = withClub(await withFreePlace());
  const prepare = (): Promise<DemoData> => records.then(demoScript.prepare);
  return setUp(groupNameOf(context), context, {
    ...demoScript,
    prepare,
    files,
    load: loadCoffee,
    // The demo never upgrades its masters, so it needs no pod that restarts them.
    masterValues: ['--set=masters.restartOnUpgrade=false'],
    beforeInstall: () =>
      announceStep(3, 'Install the masters, the blockchain, and three Vaults with real sales of coffee'),
    unusedImages: ['scs-reader'],
    withoutPlugin: true,
    withSigner: true,
  });
};

const askReport = async (scenario: DemoScenario): Promise<void> => {
  const kubectl = await kubectlOf(scenario.as.roastery);
  const manifest = reportManifest();
  announceStep(4, 'Ask as the roastery, with kubectl apply');
  say(manifest.trimEnd());
  await step('the Vaults answer', async () => {
    await kubectl.applyText(manifest);
    await untilAnswered(scenario, REPORT_TASK);
  });
  const json = await readAnswer(kubectl, REPORT_TASK, 'result.json');
  const text = await besideTruth(scenario, json, purchaseView);
  title('The answer has noise that hides each household. Only a demo can show the truth beside it.');
  say(text);
};

const settle = async (scenario: DemoScenario, context: string | undefined): Promise<void> => {
  announceStep(5, 'Settle the fee, and load the rest of the 1,469,307 purchases for your own questions');
  const [tasks] = await Promise.all([
    step('settling', () => settledReport(scenario)),
    step('loading the purchases', () => loadOtherPurchases(scenario.kubectl, scenario.data)),
    step('building the plugin', () => installPlugin(groupNameOf(context))),
  ]);
  say(`The roastery paid ${totalFee(tasks)} in all, which is settled on the blockchain.`);
  const proof = await step('verifying the proof', () => verifyReport(scenario, '-o', 'json'));
  say(proofSummary((JSON.parse(proof) as { checks: ProofCheck[] }).checks));
};

const playDemo = async (context: string | undefined, records: Promise<unknown>): Promise<DemoScenario> => {
  const scenario = await install(context, records);
  // An earlier demo's file would tell the tour that this one has ended.
  rmSync(shellFile(scenario.group), { force: true });
  await askReport(scenario);
  await settle(scenario, context);
  await prepareShell(scenario);
  return scenario;
};

const handOver = (scenario: DemoScenario, context: string | undefined): void => {
  scenario.stop();
  const removal = context ? `kind delete cluster --name ${context.slice('kind-'.length)}` : 'make clean-cluster';
  say(`The cluster runs until \`${removal}\` removes it.`);
  title('Now ask a question of your own. Paste this into a shell:');
  say(ownQuestion(scenario.group));
};

/** Plays `make demo`. */
const showFirstAnswer = async (context: string | undefined, records: Promise<unknown>): Promise<void> => {
  const scenario = await playDemo(context, records);
  const tour = context ? `make tour CONTEXT=${context}` : 'make tour';
  say(`\n\`${tour}\` goes on with a receipt, a coupon, a model and a join.`);
  handOver(scenario, context);
};

/** Plays `make tour`, on the group that the demo left if that is possible. */
const showTour = async (context: string | undefined, records: Promise<unknown>): Promise<void> => {
  await records;
  const resumed = await resumeDemo(groupNameOf(context), context);
  if (!resumed) say('The tour needs a finished demo that has had no tour yet, so it starts a new one.');
  const scenario = resumed ?? (await playDemo(context, records));
  await playTour(scenario);
  handOver(scenario, context);
};

/**
 * `context` is the kubectl context of a kind cluster, or undefined for the embedded cluster.
 * `records` ends when another process has prepared the records, or has failed to.
 */
export const showDemo = (context: string | undefined, tour: boolean, records: Promise<unknown>): Promise<void> =>
  tour ? showTour(context, records) : showFirstAnswer(context, records);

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
import { playTour } from './tour.ts';
import { purchaseView } from './truth.ts';
import { groupNameOf, removalCommand, tourCommand, type Target } from './user-cluster/target.ts';
import { prepareUserCluster } from './user-cluster/user-cluster.ts';

/** introduction.mjs announces the first step, in which npm installs. */
const announceStep = (number: number, text: string): void => title(`[${number}/5] ${text}`);

/** The genesis has room for the enterprises that the tour adds. */
const install = async (target: Target | undefined, records: Promise<unknown>): Promise<DemoScenario> => {
  announceStep(2, `${target ? 'Check your cluster' : 'Start Kubernetes'}, and build the images`);
  const userCluster = target && (await prepareUserCluster(target));
  const files = withClub(await withFreePlace());
  const prepare = (): Promise<DemoData> => records.then(demoScript.prepare);
  return setUp(groupNameOf(target?.context), userCluster, {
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

const playDemo = async (target: Target | undefined, records: Promise<unknown>): Promise<DemoScenario> => {
  const scenario = await install(target, records);
  // An earlier demo's file would tell the tour that this one has ended.
  rmSync(shellFile(scenario.group), { force: true });
  await askReport(scenario);
  await settle(scenario, target?.context);
  await prepareShell(scenario);
  return scenario;
};

/** The reader may run all printed commands in their order, so the removal comes last. */
const handOver = (scenario: DemoScenario, target: Target | undefined, offersTour: boolean): void => {
  scenario.stop();
  title('Now ask a question of your own. Paste this into a shell:');
  say(ownQuestion(scenario.group));
  if (offersTour) say(`\nThe tour goes on with a receipt, a coupon, a model and a join:\n${tourCommand(target)}`);
  say(`\nThe ${target ? 'demo' : 'cluster'} runs until you remove it:\n${removalCommand(target?.context)}`);
};

/** Plays `make tour`, on the group that the demo left if that is possible. */
const showTour = async (target: Target | undefined, records: Promise<unknown>): Promise<DemoScenario> => {
  await records;
  const resumed = await resumeDemo(target?.context);
  if (!resumed) say('The tour needs a finished demo that has had no tour yet, so it starts a new one.');
  const scenario = resumed ?? (await playDemo(target, records));
  await playTour(scenario);
  return scenario;
};

/**
 * Without a `target`, the demo takes the embedded cluster. `records` ends when another process has
 * prepared the records, or has failed to.
 */
export const showDemo = async (target: Target | undefined, tour: boolean, records: Promise<unknown>): Promise<void> =>
  handOver(await (tour ? showTour : playDemo)(target, records), target, !tour);

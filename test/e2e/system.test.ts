/**
 * The whole system on a real cluster. All scenes share one installation, because it takes longer
 * than most of them. A new scene is a file in `scenes/`, and its name in one of the lists below.
 *
 * A scene brings about what it needs and mends what it breaks. So it also runs alone (`-t`), and
 * after another has failed.
 */
import { afterAll, beforeAll } from 'vitest';
import { inTurn, long, together } from './installation/scene.ts';
import { install, takeDown } from './installation/system.ts';
import { activation } from './scenes/activation.ts';
import { agreement } from './scenes/agreement.ts';
import { approvals } from './scenes/approvals.ts';
import { budget } from './scenes/budget.ts';
import { campaignLift, club } from './scenes/campaign-lift.ts';
import { challenge } from './scenes/challenge.ts';
import { completeJourney } from './scenes/complete-journey.ts';
import { examples } from './scenes/examples.ts';
import { hospitals } from './scenes/hospitals.ts';
import { joining } from './scenes/joining.ts';
import { killedPods } from './scenes/killed-pods.ts';
import { lookalikes } from './scenes/lookalikes.ts';
import { lyingEnclaves } from './scenes/lying-enclaves.ts';
import { mainJob } from './scenes/main-job.ts';
import { measures } from './scenes/measures.ts';
import { ownQuestionScene, recipesScene } from './scenes/sql.ts';
import { ownData } from './scenes/own-data.ts';
import { podTroubles } from './scenes/pod-troubles.ts';
import { receipts } from './scenes/receipts.ts';
import { refusalsScene } from './scenes/refusals.ts';
import { restore } from './scenes/restore.ts';
import { revocation } from './scenes/revocation.ts';
import { secrecy } from './scenes/secrecy.ts';
import { settlement } from './scenes/settlement.ts';
import { subjectRights } from './scenes/subject-rights.ts';
import { uninstalling } from './scenes/uninstalling.ts';
import { warmPods } from './scenes/warm-pods.ts';

const MINUTES = 60_000;
beforeAll(install, 20 * MINUTES);
afterAll(takeDown, 5 * MINUTES);

together('before any task', club, ownData, completeJourney);
// Most new scenes belong here. Their truth is that of the files, so none may change many records.
together(
  'questions',
  examples,
  recipesScene,
  campaignLift,
  lookalikes,
  ownQuestionScene,
  mainJob,
  activation,
  refusalsScene,
  ...long(measures),
);
// Each of these counts what is spent for one usage, adds records, or restarts the club's Vault.
together('people and their budgets', subjectRights, budget, receipts, approvals);
inTurn('with warm pods', secrecy, warmPods, challenge, agreement, ...long(joining));
inTurn("with each task's own pods", killedPods, podTroubles, ...long(revocation), ...long(lyingEnclaves));
// No later scene may need much budget.
inTurn('under the limits for production', hospitals);
together('after the last result', settlement, restore);
inTurn('at the end', secrecy, uninstalling);

/** Every example and recipe on all of the demo's records, each beside its truth. */
import { inTurn, together } from './installation/scene.ts';
import { fullScript } from './installation/script.ts';
import { useSystem } from './installation/system.ts';
import { activation } from './scenes/activation.ts';
import { campaignLift, club } from './scenes/campaign-lift.ts';
import { completeJourney } from './scenes/complete-journey.ts';
import { examples } from './scenes/examples.ts';
import { lookalikes } from './scenes/lookalikes.ts';
import { measures } from './scenes/measures.ts';
import { ownData } from './scenes/own-data.ts';
import { refusalsScene } from './scenes/refusals.ts';
import { secrecy } from './scenes/secrecy.ts';
import { settlement } from './scenes/settlement.ts';
import { shop } from './scenes/shop.ts';
import { ownQuestionScene, recipesScene } from './scenes/sql.ts';

useSystem(fullScript);

together('before any task', club, ownData, completeJourney);
inTurn('before other tasks are planned', shop);
// The truths are those of the files, so no scenario here may change many records.
together(
  'questions',
  examples,
  recipesScene,
  campaignLift,
  lookalikes,
  ownQuestionScene,
  activation,
  refusalsScene,
  measures,
);
together('after the last result', settlement, secrecy);

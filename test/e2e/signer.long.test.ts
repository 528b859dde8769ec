/** A submitter asks with kubectl and Helm alone, and the signer answers. */
import { inTurn, together } from './installation/scenario.ts';
import { signerScript } from './installation/script.ts';
import { useSystem } from './installation/system.ts';
import { appliedExamples } from './scenarios/examples.ts';
import { restartedApiServer } from './scenarios/failures/api-server.ts';
import { publisher } from './scenarios/publisher.ts';
import { chartWithTask, ownQuestionScenario, repeatedApply, scheduledReport } from './scenarios/signer.ts';

useSystem(signerScript);

together('unsigned Tasks', appliedExamples, ownQuestionScenario, chartWithTask, repeatedApply, scheduledReport);
inTurn('with new tables', publisher);
inTurn('faults', restartedApiServer);

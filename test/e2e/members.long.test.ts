/** Members that fail, lie, join and leave. */
import { inTurn, together } from './installation/scenario.ts';
import { fullScript } from './installation/script.ts';
import { useSystem } from './installation/system.ts';
import { agreement } from './scenarios/agreement.ts';
import { challenge } from './scenarios/challenge.ts';
import { joining } from './scenarios/joining.ts';
import { lyingEnclaves } from './scenarios/failures/lying-enclaves.ts';
import { secrecy } from './scenarios/secrecy.ts';
import { settlement } from './scenarios/settlement.ts';
import { warmPods } from './scenarios/warm-pods.ts';

useSystem(fullScript);

inTurn('with warm pods', warmPods, challenge, agreement, joining);
inTurn("with each task's own pods", lyingEnclaves);
together('after the last result', settlement, secrecy);

/** Members that fail, lie, join and leave. */
import { inTurn, together } from './installation/scene.ts';
import { fullScript } from './installation/script.ts';
import { useSystem } from './installation/system.ts';
import { agreement } from './scenes/agreement.ts';
import { challenge } from './scenes/challenge.ts';
import { joining } from './scenes/joining.ts';
import { lyingEnclaves } from './scenes/lying-enclaves.ts';
import { secrecy } from './scenes/secrecy.ts';
import { settlement } from './scenes/settlement.ts';
import { warmPods } from './scenes/warm-pods.ts';

useSystem(fullScript);

inTurn('with warm pods', warmPods, challenge, agreement, joining);
inTurn("with each task's own pods", lyingEnclaves);
together('after the last result', settlement, secrecy);

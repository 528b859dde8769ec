/** Pods and nodes that fail in the middle of a task, and the end of an installation. */
import { inTurn } from './installation/scenario.ts';
import { fullScript } from './installation/script.ts';
import { useSystem } from './installation/system.ts';
import { killedPods } from './scenarios/failures/killed-pods.ts';
import { podTroubles } from './scenarios/failures/pod-troubles.ts';
import { revocation } from './scenarios/revocation.ts';
import { secrecy } from './scenarios/secrecy.ts';
import { settlement } from './scenarios/settlement.ts';
import { uninstalling } from './scenarios/uninstalling.ts';

useSystem(fullScript);

inTurn("with each task's own pods", killedPods, podTroubles, revocation);
inTurn('at the end', settlement, secrecy, uninstalling);

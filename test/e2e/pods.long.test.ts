/** Pods and nodes that fail in the middle of a task, and the end of an installation. */
import { inTurn } from './installation/scene.ts';
import { fullScript } from './installation/script.ts';
import { useSystem } from './installation/system.ts';
import { killedPods } from './scenes/killed-pods.ts';
import { podTroubles } from './scenes/pod-troubles.ts';
import { revocation } from './scenes/revocation.ts';
import { secrecy } from './scenes/secrecy.ts';
import { settlement } from './scenes/settlement.ts';
import { uninstalling } from './scenes/uninstalling.ts';

useSystem(fullScript);

inTurn("with each task's own pods", killedPods, podTroubles, revocation);
inTurn('at the end', settlement, secrecy, uninstalling);

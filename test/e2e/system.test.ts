/**
 * The whole system on a real cluster, with only the behaviours that need a kubelet: a Task of each
 * class, SQL, a revocation and a killed master. The installation is small, and nothing upgrades it.
 *
 * Every other scenario is in one of the `*.long.test.ts` files. Each of those has its own
 * installation, and should fit into one shard of `make test-long`.
 */
import { together } from './installation/scene.ts';
import { smallScript } from './installation/script.ts';
import { useSystem } from './installation/system.ts';
import { computeAndTrain } from './scenes/examples.ts';
import { killedMaster } from './scenes/killed-master.ts';
import { mainJob } from './scenes/main-job.ts';
import { oneReceipt } from './scenes/receipts.ts';
import { joinAcrossVaults, report } from './scenes/report-and-join.ts';
import { revokedConsent } from './scenes/revoked-consent.ts';
import { secrecy } from './scenes/secrecy.ts';
import { settlement } from './scenes/settlement.ts';

useSystem(smallScript);

together('questions', computeAndTrain, mainJob, report, joinAcrossVaults, oneReceipt);
together('changes', revokedConsent, killedMaster);
together('after the last result', settlement, secrecy);

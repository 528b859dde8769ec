/**
 * The whole system on a real cluster, with only the behaviours that need a kubelet: a Task of each
 * class, SQL, a revocation and a killed master. The installation is small, and nothing upgrades it.
 *
 * Longer scenarios are in the `*.long.test.ts` files. Each of those has its own
 * installation, and should fit into one shard of `make test-long`.
 */
import { together } from './installation/scenario.ts';
import { smallScript } from './installation/script.ts';
import { useSystem } from './installation/system.ts';
import { computeAndTrain } from './scenarios/examples.ts';
import { killedMaster } from './scenarios/failures/killed-master.ts';
import { mainJob } from './scenarios/main-job.ts';
import { oneReceipt } from './scenarios/receipts.ts';
import { joinAcrossVaults, report } from './scenarios/report-and-join.ts';
import { revokedConsent } from './scenarios/revoked-consent.ts';
import { secrecy } from './scenarios/secrecy.ts';
import { settlement } from './scenarios/settlement.ts';

useSystem(smallScript);

together('questions', computeAndTrain, mainJob, report, joinAcrossVaults, oneReceipt);
together('changes', revokedConsent, killedMaster);
together('after the last result', settlement, secrecy);

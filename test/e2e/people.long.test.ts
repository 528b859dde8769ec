/** People's rights and budgets, owners' rules, the limits for production, and restored Vaults. */
import { inTurn, together } from './installation/scenario.ts';
import { fullScript } from './installation/script.ts';
import { useSystem } from './installation/system.ts';
import { approvals } from './scenarios/approvals.ts';
import { budget } from './scenarios/budget.ts';
import { club } from './scenarios/campaign-lift.ts';
import { hospitals } from './scenarios/hospitals.ts';
import { offer } from './scenarios/offer.ts';
import { receipts } from './scenarios/receipts.ts';
import { restore } from './scenarios/failures/restore.ts';
import { secrecy } from './scenarios/secrecy.ts';
import { settlement } from './scenarios/settlement.ts';
import { subjectRights } from './scenarios/subject-rights.ts';

useSystem(fullScript);

inTurn('before any task', club);
// Each of these counts what is spent for one usage, adds records, or changes the club's rules.
together('people and their budgets', subjectRights, budget, receipts, approvals);
// A browser drops its requests whenever a pod's interface comes or goes.
inTurn('while no other task runs', offer);
inTurn('before pods are replaced', secrecy);
// No later scenario may need much budget.
inTurn('under the policy study', hospitals);
together('after the last result', settlement, restore);
inTurn('at the end', secrecy);

/** People's rights and budgets, owners' rules, the limits for production, and restored Vaults. */
import { inTurn, together } from './installation/scene.ts';
import { fullScript } from './installation/script.ts';
import { useSystem } from './installation/system.ts';
import { approvals } from './scenes/approvals.ts';
import { budget } from './scenes/budget.ts';
import { club } from './scenes/campaign-lift.ts';
import { hospitals } from './scenes/hospitals.ts';
import { receipts } from './scenes/receipts.ts';
import { restore } from './scenes/restore.ts';
import { secrecy } from './scenes/secrecy.ts';
import { settlement } from './scenes/settlement.ts';
import { subjectRights } from './scenes/subject-rights.ts';

useSystem(fullScript);

inTurn('before any task', club);
// Each of these counts what is spent for one usage, adds records, or restarts the club's Vault.
together('people and their budgets', subjectRights, budget, receipts, approvals);
inTurn('before pods are replaced', secrecy);
// No later scenario may need much budget.
inTurn('under the policy study', hospitals);
together('after the last result', settlement, restore);
inTurn('at the end', secrecy);

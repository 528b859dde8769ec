/** The weekly report, shared noise, Python and joins, on the same system as sql.test.ts. */
import { afterAll, beforeAll } from 'vitest';
import { startSystem, type ConsoleSystem } from './console/system.ts';
import { until } from './masters/group.ts';
import { forJoins, joinScenarios } from './sql/joins.ts';
import { manyVaultsScenarios } from './sql/many-vaults.ts';
import { pythonScenario } from './sql/python.ts';
import { weeklyReportScenario } from './sql/weekly-report.ts';

const ending = new AsyncDisposableStack();
let system: ConsoleSystem;
beforeAll(async () => {
  system = await startSystem(ending, forJoins);
  const described = async () => JSON.parse(await system.command(['describe', 'purchase', '-o', 'json']));
  await until('the Vaults are shown', async () => (await described()).vaults?.length === 3, 60_000);
});
afterAll(() => ending.disposeAsync());

weeklyReportScenario(() => system);
manyVaultsScenarios(() => system);
pythonScenario(() => system);
// These add people and a Vault, and leave a joiner that lies, so they come last.
joinScenarios(() => system, ending);

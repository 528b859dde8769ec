/** The weekly report, shared noise, Python and joins, on the same system as sql.test.ts. */
import { afterAll, beforeAll } from 'vitest';
import { startSystem, type ConsoleSystem } from './console/system.ts';
import { until } from './masters/group.ts';
import { forJoins, joinScenes } from './sql/joins.ts';
import { manyVaultsScenes } from './sql/many-vaults.ts';
import { pythonScene } from './sql/python.ts';
import { weeklyReportScene } from './sql/weekly-report.ts';

const ending = new AsyncDisposableStack();
let system: ConsoleSystem;
beforeAll(async () => {
  system = await startSystem(ending, forJoins);
  const described = async () => JSON.parse(await system.command(['describe', 'purchase', '-o', 'json']));
  await until('the Vaults are shown', async () => (await described()).vaults?.length === 3, 60_000);
});
afterAll(() => ending.disposeAsync());

weeklyReportScene(() => system);
manyVaultsScenes(() => system);
pythonScene(() => system);
// These add people and a Vault, and leave a joiner that lies, so they come last.
joinScenes(() => system, ending);

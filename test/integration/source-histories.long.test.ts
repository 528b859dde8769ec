/** A Vault's records beside their source: generated histories of tables, and comparisons. */
import { afterAll, beforeAll, beforeEach, describe, vi } from 'vitest';
import { comparisonScenes } from './sources/comparisons.ts';
import { catalogScenarios, historyScenes } from './sources/histories.ts';
import { startSources, type Sources } from './sources/system.ts';

const cleanup = new AsyncDisposableStack();
let system: Sources;
beforeAll(async () => {
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  system = await startSources(cleanup);
});
afterAll(() => cleanup.disposeAsync());
beforeEach(() => system.emptyVault());

describe('databases', () => {
  comparisonScenes(() => system);
});
describe('tables', () => {
  historyScenes(() => system);
  catalogScenarios(() => system);
});

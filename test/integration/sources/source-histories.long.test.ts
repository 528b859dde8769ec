/** A Vault's records beside their source: generated histories of tables, and comparisons. */
import { afterAll, beforeAll, beforeEach, describe, vi } from 'vitest';
import { comparisonScenarios } from './comparisons.ts';
import { catalogScenarios, historyScenarios } from './histories.ts';
import { startSources, type Sources } from './system.ts';

const cleanup = new AsyncDisposableStack();
let system: Sources;
beforeAll(async () => {
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  system = await startSources(cleanup);
});
afterAll(() => cleanup.disposeAsync());
beforeEach(() => system.emptyVault());

describe('databases', () => {
  comparisonScenarios(() => system);
});
describe('tables', () => {
  historyScenarios(() => system);
  catalogScenarios(() => system);
});

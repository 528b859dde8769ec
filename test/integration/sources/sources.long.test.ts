/**
 * A Vault's sources against the real thing: PostgreSQL, an object store, and files' own writers.
 */
import { afterAll, beforeAll, describe, vi } from 'vitest';
import { databaseScenarios, hardDatabaseScenarios } from './databases.ts';
import { fileScenarios } from './files.ts';
import { runningVaultScenario } from './running-vault.ts';
import { startSources, type Sources } from './system.ts';
import { tableScenarios } from './tables.ts';

const cleanup = new AsyncDisposableStack();
let system: Sources;
beforeAll(async () => {
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  system = await startSources(cleanup);
});
afterAll(() => cleanup.disposeAsync());

describe('files', () => {
  fileScenarios(() => system);
});
describe('databases', () => {
  databaseScenarios(() => system);
});
describe('databases, in hard cases', () => {
  hardDatabaseScenarios(() => system);
});
describe('tables', () => {
  tableScenarios(() => system);
});
describe('a running Vault', () => {
  runningVaultScenario(() => system);
});

/**
 * A Vault's sources against the real thing: PostgreSQL, an object store, and files' own writers.
 */
import { afterAll, beforeAll, describe, vi } from 'vitest';
import { databaseScenarios, hardDatabaseScenarios } from './sources/databases.ts';
import { fileScenarios } from './sources/files.ts';
import { runningVaultScenario } from './sources/running-vault.ts';
import { startSources, type Sources } from './sources/system.ts';
import { tableScenarios } from './sources/tables.ts';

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

/**
 * A Vault's sources against the real thing: PostgreSQL, an object store, and files' own writers.
 */
import { afterAll, beforeAll, describe, vi } from 'vitest';
import { databaseScenes, hardDatabaseScenarios } from './sources/databases.ts';
import { fileScenes } from './sources/files.ts';
import { runningVaultScene } from './sources/running-vault.ts';
import { startSources, type Sources } from './sources/system.ts';
import { tableScenes } from './sources/tables.ts';

const cleanup = new AsyncDisposableStack();
let system: Sources;
beforeAll(async () => {
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  system = await startSources(cleanup);
});
afterAll(() => cleanup.disposeAsync());

describe('files', () => {
  fileScenes(() => system);
});
describe('databases', () => {
  databaseScenes(() => system);
});
describe('databases, in hard cases', () => {
  hardDatabaseScenarios(() => system);
});
describe('tables', () => {
  tableScenes(() => system);
});
describe('a running Vault', () => {
  runningVaultScene(() => system);
});

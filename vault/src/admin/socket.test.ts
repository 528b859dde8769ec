import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { MastersUnavailable } from '@scs/proto';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { activationCommands } from '../activation/commands.ts';
import { KeyManager } from '../keys/key-file.ts';
import { SecretSource } from '../keys/secret-source.ts';
import { Maintenance } from '../maintenance.ts';
import { aFolder, openStore, VAULT } from '../testing/a-store.ts';
import { callAdminSocket } from './client.ts';
import { socketPath, startAdmin } from './socket.ts';

const unanswered = (): never => {
  throw new MastersUnavailable('getLeaf', undefined);
};

test('an owner whose Vault reaches no master is told so, and what to check', async () => {
  const { folder, remove } = await aFolder();
  const data = join(folder, 'data');
  const store = await openStore(folder);
  const keeper = new KeyManager(data, { preferred: new SecretSource(join(folder, 'key'), VAULT), others: [] });
  const common = { store, manifest: {}, log: silent, now: Date.now };
  const services = {
    store,
    upkeep: new Maintenance({ ...common, keeper, place: undefined }),
    activation: activationCommands({ ...common, keyFolder: undefined }),
    catalogues: { learnInForce: unanswered, problemWith: unanswered, waitingCatalogue: unanswered },
  };
  const admin = await startAdmin(services, socketPath(data), silent);
  onTestFinished(async () => {
    await admin.close();
    await store.close();
    await remove();
  });
  expect(await callAdminSocket(data, 'tables', {})).toMatchObject({
    code: 'MastersUnavailable',
    message: expect.stringMatching(/no master answered.*proxy/) as unknown,
  });
  expect(await callAdminSocket(data, 'catalogue', {})).toEqual({ ok: true });
});

import { expect, test } from 'vitest';
import type { VaultStatus } from '@scs/protocol/resources';
import { isAboutToRegister } from './starting.ts';

test.each<[VaultStatus | undefined, boolean]>([
  [{ state: 'Provisioning' }, true],
  [{ state: 'Registering' }, true],
  [{ state: 'Importing' }, true],
  [{ state: 'Importing', sources: [] }, false],
  [{ state: 'Registering', registeredAtHeight: 7 }, false],
  [{ state: 'Degraded' }, false],
  [undefined, false],
])('after an import into a Vault with the status %j, the command waits: %s', (status, waits) =>
  expect(isAboutToRegister(status)).toBe(waits),
);

import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { encodeGenesis } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { Session } from './session.ts';
import type { Settings } from './settings.ts';

test('a failed request for the policy does not bring back that of the genesis', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-session-'));
  const [file, genesis] = [join(folder.path, 'genesis.bin'), aGenesis()];
  writeFileSync(file, encodeGenesis(genesis));
  let time = 0;
  const settings: Settings = {
    text: (name) => (name === 'genesis' ? file : undefined),
    variable: () => undefined,
    flag: () => false,
    err: () => undefined,
    now: () => new Date(time++),
    signal: new AbortController().signal,
  };
  const shown = [2, genesis.policy.version, 3];
  const rules = async () => ({ ...genesis, policy: { ...genesis.policy, version: shown.shift()! }, isCurrent: true });
  const session = new Session(settings, { offline: true, rules });
  for (const version of [2, 2, 3]) expect((await session.rules(0)).policy.version).toBe(version);
});

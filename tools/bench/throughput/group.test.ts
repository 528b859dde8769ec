/** No other test starts this benchmark's agents, since its fake nodes take minutes to build. */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readAgentKey } from '@scs/operator/internal/agent/agent-key.ts';
import { publicKeyOf } from '@scs/protocol/core';
import { enterprises } from '@scs/protocol/testing/genesis.ts';
import { makeBenchGroup } from './group.ts';

test('each agent finds the key that the genesis appoints for it', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-bench-'));
  const { genesis, enterpriseKeys } = await makeBenchGroup(folder.path);
  for (const namespace of enterprises) {
    const { seed, address } = await readAgentKey(genesis, { keysFolder: enterpriseKeys(namespace), namespace });
    expect(genesis.actors.find((actor) => actor.address === address)?.agentKey).toBe(publicKeyOf(seed));
  }
});

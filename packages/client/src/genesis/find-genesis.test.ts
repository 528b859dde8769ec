import { devNull } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { encodeGenesis } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { ScsError } from '../errors.ts';
import { connect } from '../kube/client.ts';
import { failureOf } from '../testing/stubs.ts';
import { aCluster, aFolder, settingsWith } from '../testing/surroundings.ts';
import { findGenesis } from './find-genesis.ts';
import { isOffline, tryCluster, tryFindGenesis } from './optional-cluster.ts';

const genesis = aGenesis();
const MAP = { body: { binaryData: { 'genesis.bin': Buffer.from(encodeGenesis(genesis)).toString('base64') } } };

test.each([
  [undefined, 'scs'],
  ['own', 'own'],
])('under --system-namespace %s, the genesis comes unpinned from %s', async (given, namespace) => {
  const { settings } = await aCluster({ [`/${namespace}/configmaps/scs-genesis`]: MAP }, { 'system-namespace': given });
  expect(await findGenesis(settings, () => connect(settings))).toEqual({
    genesis,
    source: `ConfigMap ${namespace}/scs-genesis`,
    pinned: false,
  });
  expect(await tryFindGenesis(settings)).toEqual(genesis);
});

test.each([
  ['sound', 'none', 'none'],
  ['text', 'GenesisInvalid', 'GenesisInvalid'],
  ['gone', 'GenesisMissing', 'GenesisMissing'],
  [undefined, 'GenesisMissing', 'none'],
])('the file %s gives the failure %s, and %s where a genesis is optional', async (name, needed, optional) => {
  const { settings } = await aCluster(
    {},
    { genesis: name && join(aFolder({ sound: encodeGenesis(genesis), text: 'hello' }), name) },
  );
  expect(await failureOf(() => findGenesis(settings, () => connect(settings)))).toContain(needed);
  expect(await failureOf(() => tryFindGenesis(settings))).toContain(optional);
});

test('only --genesis without a cluster means offline', () => {
  expect(
    [{ genesis: 'g' }, { genesis: 'g', KUBECONFIG: devNull }, { SCS_GENESIS: 'g' }].map((given) =>
      isOffline(settingsWith(given)),
    ),
  ).toEqual([true, true, false]);
  expect(
    ['namespace', 'context', 'kubeconfig', 'KUBECONFIG', 'budget', 'dry-run'].filter((name) =>
      isOffline(settingsWith({ genesis: 'g', [name]: 'x' })),
    ),
  ).toEqual([]);
});

test("an optional request does not hide the Vaults' refusal", async () => {
  const { settings } = await aCluster({});
  await expect(
    tryCluster(settings, () => Promise.reject(new ScsError('QuorumUnreachable', 'Too few.'))),
  ).rejects.toThrow('Too few.');
});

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
import { askCluster, isOffline, tryCluster, tryFindGenesis } from './optional-cluster.ts';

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

const TOO_SLOW = new ScsError('Interrupted', 'Interrupted.');

test('an optional request says that it timed out or failed, and is silent about a plain no', async () => {
  const { settings } = await aCluster({ '/failing': { status: 503, body: {} } });
  const said: string[] = [];
  const listening = { ...settings, err: (line: string) => void said.push(line) };
  expect(await tryCluster(listening, (kube) => kube.vaultSlots('unknown'))).toBeUndefined();
  expect(said).toEqual([]);
  await tryCluster(listening, () => Promise.reject(TOO_SLOW));
  await tryCluster(listening, (kube) => kube.vaultSlots('failing'));
  expect(said).toEqual([expect.stringContaining('did not answer in time'), expect.stringContaining('failed')]);
});

test('the outage of a cluster that has shown the rules is never taken for no Vaults', async () => {
  const { settings } = await aCluster({ '/failing': { status: 503, body: {} } });
  const ask = (work: Parameters<typeof tryCluster>[1]) => askCluster(settings, { hasCluster: true }, work);
  expect(await ask((kube) => kube.vaultSlots('unknown'))).toBeUndefined();
  await expect(ask((kube) => kube.vaultSlots('failing'))).rejects.toThrow(ScsError);
  await expect(ask(() => Promise.reject(new ScsError('ClusterUnreachable', 'No answer.')))).rejects.toThrow(
    'No answer',
  );
});

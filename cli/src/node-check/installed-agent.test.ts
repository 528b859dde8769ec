import { expect, test } from 'vitest';
import { forbidden } from '@scs/client/testing/api-server.ts';
import { aCluster } from '@scs/client/testing/surroundings.ts';
import { encodeGenesis, type Genesis } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { TURINS_GENESIS } from '../testing/a-turin.ts';
import { anInvocation } from '../testing/an-invocation.ts';
import { readInstalledAgent } from './installed-agent.ts';

const genesisMap = (genesis: Genesis) => ({
  body: { data: { 'genesis.bin': Buffer.from(encodeGenesis(genesis)).toString() } },
});
const env = [{ name: 'A', value: '1' }, { name: 'FROM_SECRET' }];
const items = [
  { metadata: { name: 'new' }, spec: { sizeBand: 1 } },
  { metadata: { name: 'failing' }, spec: { sizeBand: 2 }, status: { state: 'Failed' } },
  { metadata: { name: 'ready' }, spec: { sizeBand: 3, measurements: ['m'] }, status: { state: 'Ready' } },
];
const read = async (routes: Parameters<typeof aCluster>[0], vault?: string) => {
  const { kubeconfig } = await aCluster({
    '/scs-agent': { body: { spec: { template: { spec: { containers: [{ name: 'agent', env }] } } } } },
    '/scs-genesis': genesisMap(TURINS_GENESIS),
    '/alder/vaults': { body: { items } },
    ...routes,
  });
  return readInstalledAgent(anInvocation({ kubeconfig, vault }), 'alder');
};

test('an agent gives its plain variables, its initdata and the first ready Vault', async () => {
  expect(await read({ '/scs-initdata': { body: { data: { 'initdata.toml': 'toml' } } } })).toStrictEqual({
    variables: { A: '1' },
    genesis: expect.objectContaining({ enclave: TURINS_GENESIS.enclave }),
    initdata: Buffer.from('toml'),
    vault: { name: 'ready', sizeBand: 3, measurements: ['m'] },
  });
});

test('a named Vault need not be ready, but must exist', async () => {
  expect((await read({}, 'new'))?.vault).toEqual({ name: 'new', sizeBand: 1, measurements: [] });
  await expect(read({}, 'other')).rejects.toMatchObject({ code: 'NotFound' });
});

test.each([{}, { spec: { template: {} } }, { spec: { template: { spec: { containers: [] } } } }])(
  'the Deployment %j has no variables, and needs no Vault or initdata',
  async (body) => {
    const agent = await read({ '/scs-agent': { body }, '/alder/vaults': { body: { items: [] } } });
    expect(agent).toStrictEqual({ variables: {}, genesis: expect.anything(), initdata: undefined, vault: undefined });
  },
);

test.each([{ '/scs-agent': undefined }, { '/scs-genesis': undefined }, { '/scs-genesis': genesisMap(aGenesis()) }])(
  'a namespace has no agent on hardware: %#',
  async (routes) => expect(await read(routes as never)).toBeUndefined(),
);

test('a missing right is not taken for a missing agent', async () => {
  await expect(read({ '/scs-agent': forbidden('no right') })).rejects.toMatchObject({ code: 'Forbidden' });
});

import { expect, test } from 'vitest';
import { semanticVersion } from '@scs/protocol/catalogue';
import { encodeCanonical, hex } from '@scs/protocol/core';
import { firstPolicy } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { aCatalogueChange } from '@scs/protocol/testing/governance/catalogue-change.ts';
import { certifiedLeaf } from '@scs/protocol/testing/log.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { ScsError } from '../errors.ts';
import { forbidden } from '../testing/api-server.ts';
import { containing, failureOf, stub } from '../testing/stubs.ts';
import { aCluster } from '../testing/surroundings.ts';
import { policyInForce, rulesInForce, withCatalogueHint } from './in-force.ts';
import { certifiedPolicy, groupHas } from './policy.ts';

const genesis = aGenesis();
const world = World.ready(genesis);
world.block(
  aCatalogueChange(world, [
    { kind: 'move', layer: 'query', name: 'age_group', to: 'deprecated', successor: 'product_group' },
  ]),
);
world.advance(genesis.policy.epoch.lengthMs);
world.observe();
const second = { ...firstPolicy(genesis), policy: { ...genesis.policy, version: 2 } };
const state = world.state
  .putRaw('policy/1', encodeCanonical(firstPolicy(genesis)))
  .putRaw('policy/2', encodeCanonical(second));

const proofOf = (key: string) => {
  const {
    certificate: { head, votes },
    ...leaf
  } = certifiedLeaf(stub({ state, genesisDigest: world.genesisDigest }), key);
  return { ...leaf, votes, head: { ...head, generation: '0', height: String(head.height) } };
};
const list = (...items: object[]) => ({ body: { items } });
const version = (number: number, status?: object) => ({ spec: { version: number }, status });
const EMPTY = { policyversions: list(), domains: list(), canonicalattributes: list(), queryattributes: list() };
const showing = async (routes: Parameters<typeof aCluster>[0]) => (await aCluster({ ...EMPTY, ...routes })).settings;

test('G1: the newest certified policy is in force', async () => {
  const settings = await showing({ policyversions: list(version(3), version(2, { proof: proofOf('policy/2') })) });
  expect(await policyInForce(settings, genesis)).toEqual(second.policy);
  expect((await certifiedPolicy(settings, genesis, 1)).policy.version).toBe(1);
  for (const missing of [3, 4])
    await expect(certifiedPolicy(settings, genesis, missing)).rejects.toMatchObject({ code: 'NotFound' });
  expect(settings.said).toEqual([]);
});

test.each([proofOf('policy/1'), { ...proofOf('policy/2'), value: hex(encodeCanonical({})) }])(
  'a policy without its own certificate is refused (%#)',
  async (proof) => {
    await expect(
      certifiedPolicy(await showing({ policyversions: list(version(2, { proof })) }), genesis),
    ).rejects.toMatchObject({ code: 'ProofMalformed' });
  },
);

test.each([
  [[], 0],
  [[{ status: { semanticVersion: semanticVersion(genesis.catalogue) } }], 1],
])('S6: a certified definition replaces that of the genesis (%#)', async (domains, warnings) => {
  const settings = await showing({
    domains: list(...domains),
    queryattributes: list(
      {},
      { status: { proof: proofOf('attribute/age_group') } },
      { status: { proof: proofOf('policy/1') } },
    ),
  });
  const { catalogue, isCurrent } = await rulesInForce(settings, genesis);
  expect(catalogue.queryAttributes.map((one) => one.state)).toEqual(['active', 'active', 'deprecated']);
  expect([isCurrent, settings.said.length]).toEqual([true, warnings]);
});

const NO = forbidden('no');

test.each<[Parameters<typeof showing>[0], boolean, string[]]>([
  [{ domains: list({ status: { semanticVersion: semanticVersion(genesis.catalogue) } }) }, true, []],
  [{ policyversions: NO }, true, ['policy of the genesis. The API server refused']],
  [{ domains: NO }, false, ['catalogue of the genesis. The API server refused the domains']],
  [{ domains: NO, policyversions: NO }, false, ['genesis too']],
  [{ domains: { status: 404, body: '' } }, false, []],
  [
    {
      domains: list({ status: { proof: { ...proofOf('policy/1'), key: 'domain/a' } } }),
      queryattributes: list({ status: { proof: proofOf('attribute/age_group') } }),
    },
    false,
    ['did not certify'],
  ],
])('the genesis stands in for what a cluster does not prove (%#)', async (routes, isCurrent, said) => {
  const settings = await showing(routes);
  expect(await rulesInForce(settings, genesis)).toEqual({
    catalogue: genesis.catalogue,
    policy: genesis.policy,
    isCurrent,
    hasCluster: isCurrent,
  });
  expect(settings.said).toEqual(said.map((text) => containing(text)));
});

test.each([
  [10, false],
  [11, true],
])('a group that began with version 10 and shows %i has the revised joins: %s', async (protocolVersion, has) => {
  const settings = await showing({ policyversions: list(version(2), version(1, { protocolVersion })) });
  expect(await groupHas(settings, { ...genesis, protocolVersion: 10 }, 'revisedJoins')).toBe(has);
  expect(await groupHas(undefined, { ...genesis, protocolVersion }, 'revisedJoins')).toBe(has);
});

test.each([
  ['UnknownAttribute', false, true],
  ['UnknownAttribute', true, false],
  ['Usage', false, false],
] as const)('%s under current rules (%s) points to the cluster: %s', async (code, isCurrent, hints) => {
  const failure = await failureOf(() =>
    withCatalogueHint({ isCurrent }, () => {
      throw new ScsError(code, 'No.');
    }),
  );
  expect(failure).toEqual(hints ? containing('--context') : `${code}: No.`);
});

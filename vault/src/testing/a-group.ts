/** The Vault's tests begin here: fake masters, alder's real store, and two made-up Vaults. */
import type { Genesis } from '@scs/protocol/governance';
import { VaultSpec } from '@scs/protocol/resources';
import { aGenesis, aPolicy } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { PolicyCache, type MastersPort } from '@scs/proto';
import { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import { Catalogues } from '../masters/catalogues.ts';
import { vaultReading } from '../masters/certified.ts';
import { AcceptedTerms, type TermsContext } from '../permissions/accepted-terms.ts';
import type { ReleaseContext } from '../tasks/release.ts';
import type { VaultStore } from '../store/vault-store.ts';

export const OURS = 'alder/shoppers';
export const ENTERPRISE = actorKey('alder').address;
export const ROASTERY = actorKey('roastery').address;

/** Genesis in which one task may ask for a lot, with room for `tasks` of epsilon 0.5. */
export const genesisFor = (tasks: number): Genesis => {
  const policy = aPolicy();
  const limit = 125_000n * 3n * BigInt(tasks);
  return aGenesis({
    policy: {
      ...policy,
      privacy: {
        ...policy.privacy,
        subjectLimitMicroRho: { personal: limit, marketing: limit, analytics: limit, training: limit },
      },
    },
  });
};

export const manifestOf = (more: object = {}): VaultSpec =>
  VaultSpec.parse({
    enterprise: ENTERPRISE,
    domains: [{ name: 'retail.purchase', usages: ['marketing', 'analytics'], classes: ['query'] }],
    actors: [ROASTERY],
    sizeBand: 1,
    ...more,
  });

/** Masters that send our Vault its own part of a wide task, as its client asks them to. */
export const mastersOf = (world: World): WorldMasters => new WorldMasters(world, vaultReading(OURS));

/** Starts the Vault's accepted terms and its catalogues, as its process does. */
export const withTerms = async <Context extends Omit<TermsContext, 'policies'> & { readonly masters: MastersPort }>(
  context: Context,
) => {
  const { genesis, masters, store } = context;
  const policies = new PolicyCache(genesis, masters);
  const terms = await AcceptedTerms.open({ ...context, policies });
  return { ...context, policies, terms, catalogues: new Catalogues(genesis, masters, store.learn.bind(store), terms) };
};

/** Vaults that the builders answer for. */
export const OTHERS = ['birch/shoppers', 'cedar/shoppers'];

/** A world in which our Vault is the store's, and the two others are the builders' own. */
export const aGroup = (
  store: VaultStore,
  genesis: Genesis = genesisFor(4),
  manifest: VaultSpec = manifestOf(),
): { readonly masters: WorldMasters; readonly context: ReleaseContext & { readonly masters: WorldMasters } } => {
  const world = new World(genesis);
  const { publicKey, noiseKeyCommitment } = store.keys;
  world.block(
    ...[anOffer(OURS, { publicKey, noiseKeyCommitment }), ...OTHERS.map((v) => anOffer(v))].map((o) =>
      registerCommand(world, o),
    ),
  );
  world.fund('roastery', '1000000');
  world.observe();
  const masters = mastersOf(world);
  return { masters, context: { store, masters, genesis, genesisDigest: world.genesisDigest, manifest } };
};

/** The same, after all three Vaults have offered queries, programs and training. */
export const aGroupForAllClasses = (
  store: VaultStore,
  genesis: Genesis,
  more: object = {},
  tables: readonly string[] = ['retail.purchase'],
): ReturnType<typeof aGroup> => {
  const domains: VaultSpec['domains'] = tables.map((name) => ({
    name,
    usages: ['marketing', 'training'],
    classes: ['query', 'compute', 'train'],
  }));
  const group = aGroup(store, genesis, manifestOf({ domains, programs: { allow: 'all' }, ...more }));
  const { world } = group.masters;
  for (const vault of [OURS, ...OTHERS]) {
    const { publicKey, noiseKeyCommitment } = world.state.must('vault', vault);
    world.block(registerCommand(world, anOffer(vault, { publicKey, noiseKeyCommitment, revision: 1, domains })));
  }
  return group;
};

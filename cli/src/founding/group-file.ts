/**
 * Reads the file of `group new`, and expands it into the config of a genesis (genesis/config.ts).
 * The group's file is shorter: it has presets and defaults, and it gives members by name where the
 * config gives key folders. docs/reference/group.md describes its fields.
 */
import { resolve } from 'node:path';
import * as z from 'zod';
import { NEWEST_PROTOCOL } from '@scs/protocol/core';
import { Homes, Registration } from '@scs/protocol/governance';
import { HOST_PORT } from '@scs/runtime';
import { parseWithSchema, parseYaml, readText } from '@scs/client/core';
import { CHAIN_IDS } from '../genesis/chain-ids.ts';
import { GenesisConfig, noneOr } from '../genesis/config.ts';
import { sharedKeyFile } from './shared-keys.ts';

export const SEATS = ['0', '1', '2'];
export const SYSTEM_NAMESPACE = 'scs';

const COMMON_PRIVACY = { deltaExponent: 6, vaultsPerPerson: 3, minimumResultCardinality: 20 };
/** The presets of `policy.privacy`. Shares are in basis points. */
const PRIVACY = {
  study: {
    ...COMMON_PRIVACY,
    yearlyLimit: { epsilon: 5, schedule: 'atOnce', shares: { analytics: 10_000 } },
    actorShareBasisPoints: 10_000,
    maxEpsilonPerTask: 0.55,
    leastMicroRhoPerTask: 20,
  },
  production: {
    ...COMMON_PRIVACY,
    yearlyLimit: { epsilon: 5, shares: { analytics: 6000, marketing: 4000 } },
    actorShareBasisPoints: 5000,
    maxEpsilonPerTask: 0.15,
    leastMicroRhoPerTask: 10,
  },
  consumer: {
    ...COMMON_PRIVACY,
    yearlyLimit: { epsilon: 5, shares: { analytics: 3000, marketing: 4000, training: 3000 } },
    actorShareBasisPoints: 5000,
    maxEpsilonPerTask: 0.12,
    leastMicroRhoPerTask: 10,
  },
};
const FEES = { base: 1, perVault: 0.5, perSizeBand: [0.1, 0.25, 0.5, 1], perEpsilon: 4 };
const NO_FEES = { base: 0, perVault: 0, perSizeBand: [0, 0, 0, 0], perEpsilon: 0 };
const SHARES = { operators: 4000, executors: 2500, verifiers: 1500, dividends: 1500, treasury: 500 };
/**
 * A size band is a Vault's rough number of people. Here its price grows with that number, so that a
 * person earns about as much in a large Vault as in a small Vault.
 */
const CONSUMER_FEES = {
  query: { ...FEES, perSizeBand: [1, 16, 128, 1024] },
  shares: { operators: 2500, executors: 1500, verifiers: 750, dividends: 5000, treasury: 250 },
};
/** These follow from the fees above (docs/concepts/economics.md, "Choosing the stakes"). */
export const STAKES = { enterprise: 500, master: 50 };
const CONSUMER_STAKES = { enterprise: 3000, master: 150 };
/**
 * This preset requires no stake of people, because a newcomer owns no SYM. Dividends can be claimed
 * for two years, so a person who collects once a year loses nothing.
 */
const CONSUMER_ECONOMY = {
  dividends: { claim: '730d' },
  quality: { pot: 10, cap: 0.01, receiptsPerWeek: 10 },
};
/** Each payout costs the masters and each person gas. */
const QUARTERLY = { payout: '91d' };
const WINDOWS = {
  answer: '2m',
  execution: '10m',
  verification: '2m',
  challenge: '1h',
  clockBound: '400ms',
  maxTask: '2h',
  aggregatorReplace: '2m',
};

const Name = Registration.shape.name;
/** `GenesisConfig` checks these fields, once they have their defaults. */
const Fields = z.looseObject({});
const Members = z.array(z.looseObject({ name: Name })).default([]);
const NodeUrl = z.string().regex(/^https?:\/\/\S+\/v1$/, "a node's URL ends in /v1");

export const GroupPolicy = z.looseObject({
  privacy: z.union(
    [z.enum(['study', 'production', 'consumer']), Fields],
    'Give study, production, consumer, or your own limits',
  ),
  vaultsPerPerson: z.int().min(1).max(1000).optional(),
  fees: Fields.optional(),
  economy: z
    .looseObject({ stakes: Fields.optional(), dividends: Fields.optional(), quality: Fields.optional() })
    .optional(),
  windows: Fields.optional(),
  settlement: Fields.optional(),
});

interface Submitters {
  readonly submitters: readonly { readonly name: string }[];
  readonly submitterNamespaces?: readonly string[] | undefined;
}

/** Returns the namespaces for Tasks, in a group without homes. */
export const taskNamespacesOf = ({ submitters, submitterNamespaces }: Submitters): readonly string[] =>
  submitterNamespaces ?? (submitters.length > 1 ? submitters.map(({ name }) => name) : ['analysts']);

/** Each founding submitter gets the namespace of its name, or else the next one that is free. */
export const foundersNamespaces = (group: Submitters): { name: string; namespace: string | undefined }[] => {
  const names = group.submitters.map(({ name }) => name);
  const namespaces = taskNamespacesOf(group);
  const free = namespaces.filter((namespace) => !names.includes(namespace));
  return names.map((name) => ({ name, namespace: namespaces.includes(name) ? name : free.shift() }));
};

const GroupFile = z
  .strictObject({
    name: Name,
    profile: z.enum(['pilot', 'hardware', 'simulation']),
    catalogue: z.string(),
    policy: GroupPolicy,
    chain: noneOr(
      z.looseObject({
        network: z.enum(['mainnet', 'testnet', 'devnet']),
        urls: z.array(NodeUrl).length(3, 'Give three nodes, one for each master').optional(),
      }),
    ),
    enclave: Fields.optional(),
    loadBalancers: z.boolean().default(false),
    submitterNamespaces: z.array(Name).min(1).optional(),
    homes: Homes.optional(),
    addresses: z
      .array(z.string().regex(HOST_PORT, 'an address is written as HOST:PORT'))
      .length(3, 'Give three addresses, one for each master')
      .optional(),
    time: GenesisConfig.shape.time,
    enterprises: Members,
    submitters: Members,
  })
  .superRefine((group, context) => {
    const { profile, policy, chain, enclave, enterprises, submitters, homes } = group;
    const refuse = (field: string, message: string): void =>
      context.addIssue({ code: 'custom', path: [field], message });
    if (!chain && profile !== 'pilot') refuse('chain', 'Only profile: pilot can do without a chain');
    if (chain?.network === 'devnet' && chain.urls && !homes)
      refuse('chain', 'The devnet runs in the cluster: leave out urls');
    if (profile !== 'hardware' && enclave) refuse('enclave', 'Only profile: hardware takes this');
    if (profile === 'pilot' && enterprises.length > 0)
      refuse('enterprises', 'In a pilot each enterprise makes its own keys: leave them out here, and invite them');
    if (profile === 'pilot' && policy.privacy === 'consumer')
      refuse(
        'policy',
        'A pilot has no receipts, audiences or payouts: consumer needs the profile hardware or simulation',
      );
    if (policy.vaultsPerPerson && typeof policy.privacy !== 'string' && 'vaultsPerPerson' in policy.privacy)
      refuse('policy', 'Give vaultsPerPerson once: here, or in privacy');
    const names = [...enterprises, ...submitters].map(({ name }) => name);
    const submitterNamespaces = homes?.flatMap((home) => home.namespaces) ?? taskNamespacesOf(group);
    const namespaces = [SYSTEM_NAMESPACE, ...submitterNamespaces, ...enterprises.map(({ name }) => name)];
    for (const name of repeatedIn(names)) refuse('submitters', `Two members are called ${name}`);
    for (const name of repeatedIn(namespaces))
      refuse(homes ? 'homes' : 'submitterNamespaces', `Namespace ${name} would have two owners`);
    for (const { name } of foundersNamespaces(group).filter(({ namespace }) => !namespace))
      refuse('submitterNamespaces', `Submitter ${name} has no namespace: add one, so that no other reads its Tasks`);
  })
  .superRefine(({ homes, addresses, time, chain, enterprises, submitters, submitterNamespaces }, context) => {
    if (!homes) return;
    const refuse = (field: string, message: string): void =>
      context.addIssue({ code: 'custom', path: [field], message });
    if (!chain) refuse('homes', 'Without a chain the masters share one cluster: leave out homes, or name a chain');
    if (chain && !chain.urls) refuse('chain', 'Give urls, with a node for each master');
    if (!addresses) refuse('homes', 'Give addresses too, with HOST:PORT of each master');
    if (!time)
      refuse('homes', 'Give time too, such as 2026-01-01T12:00:00Z, so that all operators build the same genesis');
    if (submitterNamespaces) refuse('submitterNamespaces', 'List each namespace in its home instead');
    if (enterprises.length + submitters.length > 0)
      refuse(
        'homes',
        'With several operators each member makes its own keys: leave out enterprises and submitters, and invite them',
      );
    for (const address of repeatedIn(addresses ?? [])) refuse('addresses', `Two masters have the address ${address}`);
  });
export type GroupFile = z.infer<typeof GroupFile>;

/** Returns a group's privacy limits as a genesis config has them, with a preset written out. */
export const privacyConfigOf = ({ privacy, vaultsPerPerson }: GroupFile['policy']): object => {
  if (typeof privacy !== 'string') return { ...privacy, ...(vaultsPerPerson && { vaultsPerPerson }) };
  const preset = PRIVACY[privacy];
  if (vaultsPerPerson === undefined) return preset;
  // Scale the limit so that one Task may still take the same share of a Vault's budget. That budget
  // is proportional to 1 / vaultsPerPerson, and a Task's cost to epsilon squared. For example, 12
  // Vaults in place of 3 halve the epsilon. It is rounded down to three decimals.
  const scale = Math.sqrt(preset.vaultsPerPerson / vaultsPerPerson);
  return { ...preset, vaultsPerPerson, maxEpsilonPerTask: Math.floor(1000 * preset.maxEpsilonPerTask * scale) / 1000 };
};

/** Returns a group's fees as a genesis config has them. The file's own override the defaults. */
export const feesConfigOf = ({ privacy, fees }: GroupFile['policy'], isPilot: boolean): object => {
  const defaults = privacy === 'consumer' ? CONSUMER_FEES : { query: isPilot ? NO_FEES : FEES, shares: SHARES };
  return { ...defaults, ...fees };
};

/** A demo pays each epoch out, so that one can watch it. */
const isDemo = ({ privacy }: GroupFile['policy']): boolean => typeof privacy !== 'string' && privacy['demo'] === true;

/** Returns a group's economy as a genesis config has it. The file's own values override ours. */
const economyConfigOf = ({ policy: { privacy, economy }, chain }: GroupFile): object => {
  const preset = privacy === 'consumer' ? CONSUMER_ECONOMY : undefined;
  // Where people need a stake, each epoch is paid out alone.
  const needsStake = Number(economy?.stakes?.['producer']) > 0;
  return {
    ...economy,
    // No command sends SYM on the devnet, so a member who joins there could not bond.
    ...(chain?.network !== 'devnet' && { stakes: { ...(preset ? CONSUMER_STAKES : STAKES), ...economy?.stakes } }),
    dividends: { ...((preset || !needsStake) && QUARTERLY), ...preset?.dividends, ...economy?.dividends },
    ...(preset && { quality: { ...preset.quality, ...economy?.quality } }),
  };
};

const repeatedIn = (names: readonly string[]): string[] => names.filter((name, i) => names.indexOf(name) !== i);

const chainConfigOf = (
  { network, urls: _urls, ...terms }: NonNullable<GroupFile['chain']>,
  publisher: string,
): object => ({
  chainId: CHAIN_IDS[network],
  publisher,
  escrowDelay: '2d',
  escrowWindow: '7d',
  ...terms,
});

/** Expands a group's file into a genesis config. `keys` locates an identity's public key. */
const configOf = (group: GroupFile, keys: (identity: string) => string): object => {
  const { profile } = group;
  const { vaultsPerPerson: _overlap, ...policy } = group.policy;
  const isPilot = profile === 'pilot';
  return {
    name: group.name,
    protocolVersion: NEWEST_PROTOCOL,
    ...(isPilot && { profile }),
    time: group.time,
    homes: group.homes,
    masters: SEATS.map((seat) => keys(`master-${seat}`)),
    recoveryKeys: SEATS.map((seat) => keys(`recovery-${seat}`)),
    enterprises: group.enterprises.map(({ name, ...terms }) => ({
      keys: keys(`enterprise-${name}`),
      agent: keys(`agent-${name}`),
      namespace: name,
      ...terms,
    })),
    submitters: group.submitters.map(({ name, ...terms }) => ({ keys: keys(`submitter-${name}`), ...terms })),
    chain: group.chain ? chainConfigOf(group.chain, keys('publisher')) : 'none',
    enclave:
      profile === 'hardware'
        ? { kind: 'hardware', ...group.enclave }
        : { kind: 'simulated', root: keys('simulated-root') },
    catalogue: group.catalogue,
    policy: {
      epoch: { length: '1d' },
      enclave: {},
      ...policy,
      privacy: privacyConfigOf(group.policy),
      fees: feesConfigOf(group.policy, isPilot),
      ...(!isPilot && !isDemo(group.policy) && { economy: economyConfigOf(group) }),
      windows: { ...WINDOWS, ...policy.windows },
      settlement: { maxTasks: 100, maxDelay: '10m', maxEscrowAge: '5m', ...policy.settlement },
    },
  };
};

/** The group's folder is `out`, or has the group's name. Throws ScsError with the faults' lines. */
export const readGroupFile = async (
  file: string,
  out: string | undefined,
): Promise<{ readonly group: GroupFile; readonly config: GenesisConfig; readonly folder: string }> => {
  const code = 'GroupInvalid';
  const { value, places } = parseYaml(await readText(file, "a group's file"), file, code);
  const group = parseWithSchema(GroupFile, value, file, code, places);
  const folder = out ?? group.name;
  const config = configOf(group, (identity) =>
    group.homes ? sharedKeyFile(file, identity) : resolve(folder, 'keys', identity),
  );
  return { group, folder, config: parseWithSchema(GenesisConfig, config, file, code, places) };
};

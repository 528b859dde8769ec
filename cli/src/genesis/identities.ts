/** Reads and checks the public key files that a genesis config names (rule G7). */
import { kindWithArticle, type PublicFile } from '@scs/client/core';
import { readPublicKey } from '../keys/seat-file.ts';
import { checkAuthority, invalidGenesis } from './certificates.ts';
import type { GenesisConfig } from './config.ts';

/** Resolves a path that is relative to the config file. */
export type ResolvePath = (path: string) => string;

/** An entry of the genesis' actors. The schema of the genesis checks its other fields. */
interface FoundingActor {
  readonly publicKey: string;
  readonly agentKey?: string;
  readonly [field: string]: unknown;
}

interface Identities {
  readonly masters: readonly PublicFile[];
  readonly recovery: readonly PublicFile[];
  /** Null in a group without a chain. */
  readonly publisher: PublicFile | null;
  readonly actors: readonly FoundingActor[];
}

/**
 * Reads a public key file. A key of the wrong kind fails here, rather than when the group starts.
 */
export const readKeyOfKind = async (path: string, kind: PublicFile['kind'], what: string): Promise<PublicFile> => {
  const publicFile = await readPublicKey(path, kind);
  if (publicFile.kind !== kind)
    throw invalidGenesis(
      `${what} names ${path}, the key of ${kindWithArticle(publicFile.kind)}; it must be that of ${kindWithArticle(kind)}.`,
    );
  if (kind === 'master' || kind === 'enterprise') checkAuthority(publicFile, path);
  return publicFile;
};

const readKeysOfKind = (paths: readonly string[], kind: PublicFile['kind'], what: string): Promise<PublicFile[]> =>
  Promise.all(paths.map((path) => readKeyOfKind(path, kind, what)));

/** A repeated key would count one vote twice, or give one account two allocations. */
const checkNoDuplicates = (values: readonly string[], what: string): void => {
  const duplicate = values.find((value, i) => values.indexOf(value) !== i);
  if (duplicate !== undefined)
    throw invalidGenesis(`${what} is given twice: ${duplicate}. Each identity needs its own.`);
};

const actorOf = ({ address, publicKey, name }: PublicFile, allocation: bigint): FoundingActor => ({
  address,
  publicKey,
  name,
  allocation,
  state: 'active',
});

const readEnterprise = async (
  config: GenesisConfig['enterprises'][number],
  resolvePath: ResolvePath,
): Promise<FoundingActor> => {
  const { keys, agent, namespace, contributesCompute, kubernetesUsers, allocation, clouds } = config;
  // A cloud provider is registered as one more chip.
  const chips = clouds ? [...(config.chips ?? []), ...clouds] : config.chips;
  const key = await readKeyOfKind(resolvePath(keys), 'enterprise', 'enterprises');
  const agentFile = agent === undefined ? undefined : await readKeyOfKind(resolvePath(agent), 'agent', 'enterprises');
  return {
    ...actorOf(key, allocation),
    role: 'enterprise',
    ...(agentFile && { agentKey: agentFile.publicKey }),
    kubernetesUsers,
    enterprise: { namespace, tlsAuthority: key.tlsAuthority, contributesCompute, ...(chips && { chips }) },
  };
};

const readSubmitter = async (
  { keys, kubernetesUsers, allocation, affiliation }: GenesisConfig['submitters'][number],
  resolvePath: ResolvePath,
): Promise<FoundingActor> => {
  const key = await readKeyOfKind(resolvePath(keys), 'submitter', 'submitters');
  const submitter = { ...actorOf(key, allocation), role: 'submitter', kubernetesUsers };
  if (affiliation === undefined) return submitter;
  const enterprise = await readKeyOfKind(resolvePath(affiliation), 'enterprise', 'submitters');
  return { ...submitter, affiliation: enterprise.address };
};

const readActors = async (config: GenesisConfig, resolvePath: ResolvePath): Promise<FoundingActor[]> => {
  const enterprises = await Promise.all(config.enterprises.map((one) => readEnterprise(one, resolvePath)));
  const submitters = await Promise.all(config.submitters.map((one) => readSubmitter(one, resolvePath)));
  return [...enterprises, ...submitters];
};

/** Throws ScsError if a key or a namespace is given twice, or the masters are out of order. */
export const readIdentities = async (config: GenesisConfig, resolvePath: ResolvePath): Promise<Identities> => {
  const [masters, recovery, publisher, actors] = await Promise.all([
    readKeysOfKind(config.masters.map(resolvePath), 'master', 'masters'),
    readKeysOfKind(config.recoveryKeys.map(resolvePath), 'recovery', 'recoveryKeys'),
    config.chain && readKeyOfKind(resolvePath(config.chain.publisher), 'publisher', 'chain.publisher'),
    readActors(config, resolvePath),
  ]);
  const ownKeys = [...masters, ...recovery, publisher, ...actors].flatMap((identity) => identity?.publicKey ?? []);
  const agentKeys = actors.flatMap(({ agentKey }) => agentKey ?? []);
  checkNoDuplicates([...ownKeys, ...agentKeys], 'A key');
  const namespaces = config.enterprises.map(({ namespace }) => namespace);
  checkNoDuplicates(namespaces, "An enterprise's namespace");
  masters.forEach((master, index) => {
    if (master.name !== `master-${index}`)
      throw invalidGenesis(`masters[${index}] is ${master.name}: list them in the order of their index.`);
  });
  return { masters, recovery, publisher, actors };
};

/**
 * Creates the group for the throughput benchmark, with new TLS certificates. It has the demo's
 * policy, except for budgets and deadlines. Its genesis and keys go into the files that masters and
 * agents read.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseSym } from '@scs/protocol/core';
import { chainOf, encodeGenesis, genesisDigest, type Genesis } from '@scs/protocol/governance';
import { enterpriseIdentity, masterIdentity, type TlsFiles } from '@scs/proto';
import { aGenesis, aPolicy, enterprises } from '@scs/protocol/testing/genesis.ts';
import { shopNames, withPlaces, withShops } from '@scs/protocol/testing/many-vaults.ts';
import { actorKey, digestOf, masterKey, testKey, type TestKey } from '@scs/protocol/testing/keys.ts';
import { certify } from '@scs/proto/testing/parties.ts';

export const SUBMITTER = 'roastery';
export const EPSILON = '0.01';
export const MAX_FEE = '4';
const HOUR = 3_600_000;

export interface BenchGroup {
  readonly genesis: Genesis;
  readonly genesisDigest: string;
  readonly genesisFile: string;
  /** Folder with durable.key, gas.key, tls.crt, tls.key. */
  readonly masterKeys: (index: number) => string;
  /** Folder with agent.key, tls.crt, tls.key. */
  readonly enterpriseKeys: (name: string) => string;
  readonly tls: (identity: string) => TlsFiles;
}

/**
 * A thousand tasks applied at once wait for each other, so no deadline may cut them short; the
 * challenge window (6 s) and the settlement batches (100 tasks or 6 s) are the demo's. The limits
 * of budget and escrow hold some thousands of tasks of epsilon 0.01.
 */
const policy = (graceMs: number): Genesis['policy'] => ({
  ...aPolicy(),
  windows: {
    ...aPolicy().windows,
    answerMs: HOUR,
    executionMs: HOUR,
    graceMs,
    aggregatorReplaceMs: HOUR,
    maxTaskMs: 4 * HOUR,
  },
  epoch: { lengthMs: 24 * HOUR },
});

const writeKeys = (folder: string, tls: TlsFiles, keys: Readonly<Record<string, string>>): void => {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const files = { ...keys, 'tls.crt': tls.certificatePem, 'tls.key': tls.keyPem };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text, { mode: 0o600 });
};

export interface GroupShape {
  /** So many enterprises, with a Vault each and no agents. The default is three with agents. */
  readonly vaults?: number;
  readonly graceMs?: number;
  /** Gives each master a cluster, at this one-way delay. The submitter's home is the first. */
  readonly apartMs?: () => number;
}

/** The names of the enterprises beyond the usual three. */
export const shopsOf = ({ vaults = enterprises.length }: GroupShape): readonly string[] =>
  shopNames(vaults - enterprises.length);

const agentKey = (enterprise: string): TestKey => testKey(`agent of ${enterprise}`);

/** The genesis before it has TLS certificates. Each actor that is no enterprise gets funds. */
const uncertifiedGenesis = (shape: GroupShape): Genesis => {
  const shopCount = shopsOf(shape).length;
  const founded = aGenesis({ name: 'bench', time: Date.now(), policy: policy(shape.graceMs ?? HOUR) });
  const genesis = withPlaces(withShops(founded, shopCount), enterprises.length + shopCount);
  return {
    ...genesis,
    ...(shape.apartMs && {
      homes: [[SUBMITTER], [], []].map((namespaces, master) => ({ masters: [master], namespaces })),
    }),
    chain: { ...chainOf(genesis), escrowDelaySeconds: 5n * 3_600n, escrowWindowSeconds: 24n * 3_600n },
    actors: genesis.actors.map((actor) =>
      actor.enterprise
        ? { ...actor, agentKey: agentKey(actor.enterprise.namespace).publicKey }
        : { ...actor, allocation: parseSym('100000') },
    ),
  };
};

/** `folder` gets genesis.bin, and a folder of keys for each identity. */
export const makeBenchGroup = async (folder: string, shape: GroupShape = {}): Promise<BenchGroup> => {
  const { genesis, identities: tls } = await certify(uncertifiedGenesis(shape));
  const genesisFile = join(folder, 'genesis.bin');
  writeFileSync(genesisFile, encodeGenesis(genesis));
  const masterKeys = (i: number): string => join(folder, `master-${i}`);
  const enterpriseKeys = (name: string): string => join(folder, `enterprise-${name}`);
  for (const i of [0, 1, 2])
    writeKeys(masterKeys(i), tls.get(masterIdentity(i))!, {
      'durable.key': masterKey(i).seed,
      'gas.key': digestOf(`gas ${i}`),
    });
  for (const name of enterprises)
    writeKeys(enterpriseKeys(name), tls.get(enterpriseIdentity(actorKey(name).address))!, {
      'agent.key': agentKey(name).seed,
    });
  return {
    genesis,
    genesisDigest: genesisDigest(genesis),
    genesisFile,
    masterKeys,
    enterpriseKeys,
    tls: (identity) => tls.get(identity)!,
  };
};

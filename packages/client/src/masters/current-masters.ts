/**
 * Follows the succession of masters from an older genesis file (rules P5, N9). A succession may
 * come from anywhere, because each link is checked against the masters before it.
 *
 * Each link begins a generation. It is either a replacement, which the earlier masters certified,
 * or a recovery, which offline keys signed.
 */
import { unlessMalformed, type CertifiedLeaf } from '@scs/protocol/core';
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import {
  applySuccession,
  committeeOf,
  decodeSuccession,
  encodeSuccession,
  isReplacement,
  readGenesisFile,
  successionOf,
} from '@scs/protocol/log';
import { longerSuccession } from '@scs/proto';
import { Ledger } from '../chain/ledger.ts';
import { chainUrlOf, type Settings } from '../settings.ts';
import { ScsError } from '../errors.ts';
import { tryCluster } from '../genesis/optional-cluster.ts';
import { recoveryStatus } from './recovery.ts';

export const generationOf = (genesis: Genesis): bigint => committeeOf(genesis).generation;

/** The latest generation that certified any of the leaves. Leaves of another group don't count. */
export const latestGeneration = (genesis: Genesis, leaves: readonly (CertifiedLeaf | undefined)[]): bigint => {
  let latest = generationOf(genesis);
  for (const leaf of leaves) {
    const head = leaf?.certificate.head;
    if (head && head.genesis === genesisDigest(genesis) && head.generation > latest) latest = head.generation;
  }
  return latest;
};

/**
 * Applies the next offered link if it is a completed recovery, or else returns undefined. Recovery
 * keys can sign a claim that the masters then cancel on the chain. So a recovery counts only if the
 * chain shows exactly its masters as the current ones.
 */
const confirmedRecovery = async (
  settings: Settings,
  known: Genesis,
  offered: Uint8Array,
): Promise<Genesis | undefined> => {
  const { first, links } = successionOf(known);
  const url = chainUrlOf(settings);
  const next = unlessMalformed(() => decodeSuccession(offered))?.[links.length];
  if (!url || !next || isReplacement(next)) return undefined;
  const recovered = unlessMalformed(() => applySuccession(first, [...links, next]));
  if (!recovered) return undefined;
  const ledger = new Ledger(url, known, settings);
  await ledger.check();
  const chain = await recoveryStatus(ledger);
  const { generation, keys } = committeeOf(recovered);
  return chain.generation === generation && chain.keys.join() === keys.join() ? recovered : undefined;
};

/** Applies as many of the offered links as can be verified. */
const followSuccession = async (
  settings: Settings,
  known: Genesis,
  offered: Uint8Array | undefined,
): Promise<Genesis> => {
  if (!offered) return known;
  const links = unlessMalformed(() => decodeSuccession(offered));
  if (!links) return known;
  if (!known.chain) return longerSuccession(known, offered) ?? known;

  // The chain must confirm a recovery, so only the replacements before the next one apply at once.
  const knownCount = successionOf(known).links.length;
  const recoveryAt = links.findIndex((link, i) => i >= knownCount && !isReplacement(link));
  const beforeRecovery = recoveryAt < 0 ? offered : encodeSuccession(links.slice(0, recoveryAt));
  const afterReplacements = longerSuccession(known, beforeRecovery) ?? known;
  const afterRecovery = await confirmedRecovery(settings, afterReplacements, offered);
  return afterRecovery ? followSuccession(settings, afterRecovery, offered) : afterReplacements;
};

const successionInCluster = async (settings: Settings): Promise<Uint8Array | undefined> => {
  const files = await tryCluster(settings, (kube) =>
    kube.configMap(settings.text('system-namespace') ?? 'scs', 'scs-genesis'),
  );
  const file = files?.['genesis.bin'];
  return file && unlessMalformed(() => encodeSuccession(readGenesisFile(file).links));
};

/** The genesis with the latest masters that the cluster can prove. */
export const withCurrentMasters = async (settings: Settings, genesis: Genesis): Promise<Genesis> =>
  followSuccession(settings, genesis, await successionInCluster(settings));

/**
 * The genesis with the masters of `generation` or a later one. It tries the succession that came
 * with a proof, and then the cluster's. Throws ScsError when neither leads there.
 */
export const withMastersOf = async (
  settings: Settings,
  known: Genesis,
  generation: bigint,
  offered?: Uint8Array,
): Promise<Genesis> => {
  let genesis = await followSuccession(settings, known, offered);
  if (generationOf(genesis) < generation) genesis = await withCurrentMasters(settings, genesis);
  if (generationOf(genesis) >= generation) return genesis;
  throw new ScsError(
    'MastersUnknown',
    `The certificates are of generation ${generation} of the masters, and this genesis can be followed only to generation ${generationOf(genesis)}. ` +
      "Give the group's latest genesis file with --genesis, or name the group's cluster with --context." +
      (known.chain ? ' After a recovery, add --chain-url: only the chain shows that it was completed.' : ''),
  );
};

/**
 * The succession links that this master serves: those in its genesis file, and the one that ends
 * its own generation (rules G5, P5).
 *
 * A generation is the masters between two changes of their keys. A link proves such a change, which
 * is either the replacement of one master or a recovery of the group.
 */
import { committeeKey } from '@scs/protocol/economy';
import type { Genesis } from '@scs/protocol/governance';
import {
  appointedBy,
  committeeOf,
  handoverKey,
  isReplacement,
  successionOf,
  type ReplacementLink,
  type Succession,
} from '@scs/protocol/log';
import type { Log } from './log/log.ts';

/**
 * Returns the link that hands over to `generation`, the one after this master's. Returns undefined
 * until the last block of this master's generation is certified.
 */
const ownLink = (log: Pick<Log, 'state' | 'leaf'>, generation: bigint): ReplacementLink | undefined => {
  const handover = log.state().get('succession', String(generation));
  const leaf = log.leaf(handoverKey(generation));
  const committee = log.leaf(committeeKey(generation));
  if (!handover || !leaf || !committee || leaf.certificate.head.height !== handover.last) return undefined;
  const { head, votes } = leaf.certificate;
  return {
    handover,
    certificate: { head, votes: [...votes] },
    path: [...leaf.siblings],
    committeePath: [...committee.siblings],
  };
};

export const successionLinksOf = (genesis: Genesis, log: Pick<Log, 'state' | 'leaf'>): Succession => {
  const own = ownLink(log, committeeOf(genesis).generation + 1n);
  return [...successionOf(genesis).links, ...(own ? [own] : [])];
};

/** Returns, in order, the replacements that the chain needs before this generation's leaves. */
export const replacementsOf = (genesis: Genesis): readonly ReplacementLink[] =>
  successionOf(genesis)
    .links.filter(isReplacement)
    .toSorted((a, b) => Number(appointedBy(a) - appointedBy(b)));

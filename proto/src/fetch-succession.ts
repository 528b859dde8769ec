/**
 * Fetches the masters' succession links, to build the next genesis file (rules G5, P5). A link
 * proves that one committee of masters follows another.
 */
import type { Genesis } from '@scs/protocol/governance';
import { encodeSuccession, successionOf } from '@scs/protocol/log';
import { Masters } from './gen/scs/v1/masters_pb.ts';
import { grpcClient } from './grpc.ts';
import { MastersUnavailable } from './masters-client.ts';
import { longerSuccession } from './succession.ts';
import { authoritiesOf, clientCredentials, masterIdentity, type TlsFiles } from './tls/tls.ts';

export interface FetchSuccessionOptions {
  /** The `host:port` of each master, in index order. */
  readonly addresses: readonly string[];
  readonly tls: TlsFiles;
  readonly genesis: Genesis;
  readonly timeoutMs?: number;
}
/** Two committees are both proven to follow the same one, so two of its masters lied. */
export class SuccessionForked extends Error {
  readonly code = 'SuccessionForked';
  constructor() {
    super('two masters show different committees, each proven: two of the three before signed both');
    this.name = 'SuccessionForked';
  }
}

/**
 * Returns the genesis extended by the links that any master can prove, or undefined if there are
 * none. Throws MastersUnavailable if nobody answers, and SuccessionForked on conflicting links.
 */
export const fetchSuccession = async ({
  addresses,
  tls,
  genesis,
  timeoutMs = 10_000,
}: FetchSuccessionOptions): Promise<Genesis | undefined> => {
  const authorities = authoritiesOf(genesis);
  const answers = await Promise.allSettled(
    addresses.map(async (address, i) => {
      const client = grpcClient(Masters, address, clientCredentials(tls, authorities, masterIdentity(i)));
      try {
        return longerSuccession(genesis, (await client.succession({}, { timeoutMs })).links);
      } finally {
        client.close();
      }
    }),
  );
  const replies = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  if (replies.length === 0)
    throw new MastersUnavailable('their succession', answers.find((a) => a.status === 'rejected')?.reason);
  const [longest, ...others] = replies
    .flatMap((found) => found ?? [])
    .toSorted((a, b) => successionOf(b).links.length - successionOf(a).links.length);
  for (const other of others) if (longest && !leadsTo(other, longest)) throw new SuccessionForked();
  return longest;
};

const keysOf = (genesis: Genesis): string => genesis.masters.map(({ publicKey }) => publicKey).join();
/** Whether the links of `b` continue those of `a`, or both end at the same masters. */
const leadsTo = (a: Genesis, b: Genesis): boolean =>
  successionOf(a).links.length < successionOf(b).links.length
    ? longerSuccession(a, encodeSuccession(successionOf(b).links)) !== undefined
    : keysOf(a) === keysOf(b);

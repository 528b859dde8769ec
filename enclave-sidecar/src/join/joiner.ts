/**
 * The joiner is the enclave that matches people across Vaults. The Vaults' slices are the members of its set. It takes
 * these steps, also when a review replays it (rules J3, J4, J6):
 *
 * 1. It checks the members' attestations.
 * 2. It collects each member's head: a signed message with the noise, and the key to the rows.
 * 3. It checks that each head has the output that the member's Vault released.
 * 4. It joins the rows, and adds the noise.
 * 5. It checks the bytes that it joined against each Vault's binding, a hash of the only inputs to
 *    which that Vault's noise may be added.
 */
import { fromHex } from '@scs/protocol/core';
import { joinOf, outputLength } from '@scs/protocol/plan';
import {
  joinBlobName,
  joinedResult,
  joinSetOf,
  outputCommitment,
  passesThroughMasters,
  sliceEvidenceDigest,
  sliceOutputAad,
  type JoinSet,
  type SignedSliceEvidence,
  type TaskRecord,
  type TaskResult,
} from '@scs/protocol/task';
import { open, unpackSealed } from '@scs/proto';
import { combine } from '../combine.ts';
import { EnclaveFault } from '../fault.ts';
import type { EnclaveSession } from '../session.ts';
import { bindingOf, sideHash } from './binding.ts';
import { getObject } from './bucket.ts';
import { decodeHead, isAttested, persist, sizeOf, type Joining, type JoinHead } from './join-set.ts';
import { joinSides, type JoinSide } from './join-sides.ts';
import { RowsUnsorted } from './oblivious/oblivious-join.ts';
import { openPart, sealedPartBytes } from './sealed-parts.ts';
import { joinPlanOf } from './side.ts';

type Member = JoinSet['members'][number];

export type JoinOutcome =
  | {
      readonly kind: 'joined';
      readonly result: TaskResult;
      readonly commitment: string;
      readonly slices: readonly SignedSliceEvidence[];
    }
  /** These members have sent an output that their Vaults did not release, or unsorted rows. */
  | { readonly kind: 'misfit'; readonly vaults: string[] };

/** Waits for a member's head: its signed message with the key and the location of its rows. */
const headOf = (joining: Joining, { vault, signKey }: Member): Promise<JoinHead> => {
  const { session, record, set } = joining;
  const { masters, task, keys, signal } = session;
  return persist(session, "a slice's head could not be taken", async () => {
    const blob = await masters.getBlob(task, joinBlobName(vault, set.mailbox, 0), { signal });
    const aad = sliceOutputAad(record.envelope!, vault);
    return (
      blob && decodeHead(joining, signKey, await open(keys.sealPrivateKey(), 'join-head', unpackSealed(blob), aad))
    );
  });
};

/** Whether the head has the output and the evidence that the member's Vault released. */
const isReleased = ({ record }: Joining, { vault }: Member, { output, evidence }: JoinHead): boolean => {
  const release = record.parts.find((part) => part.vault === vault)?.release;
  return (
    release?.outputCommitment === outputCommitment(output) &&
    release.evidence === sliceEvidenceDigest(evidence) &&
    output.cells.length === outputLength(record.plan!)
  );
};

/**
 * Throws unless every URL is in a permitted bucket. Another enterprise has chosen the URLs, so the
 * joiner's enterprise decides where they may lead.
 */
const mustBePermitted = ({ joinBuckets = [] }: EnclaveSession, vault: string, urls: readonly string[]): void => {
  const permitted = joinBuckets.map((bucket) => new URL(bucket).origin);
  const origin = urls.map((url) => new URL(url).origin).find((each) => !permitted.includes(each));
  if (origin !== undefined)
    throw new EnclaveFault(
      'BucketNotPermitted',
      `The rows of ${vault} lie at ${origin}, which is not among the buckets that this enterprise lets a joiner read.`,
    );
};

const sideOf = (joining: Joining, { vault, domain }: Member, head: JoinHead): Required<JoinSide> => {
  const { session, set } = joining;
  const { masters, task, signal } = session;
  mustBePermitted(session, vault, head.urls);
  const size = sizeOf(joining, vault, head.sizeClass);
  // Small sides are stored at the masters, where blob 0 is the head. Large ones lie in a bucket.
  const sealedPart = (part: number): Promise<Uint8Array | undefined> =>
    passesThroughMasters(size)
      ? masters.getBlob(task, joinBlobName(vault, set.mailbox, part + 1), { signal })
      : getObject(head.urls[part] ?? '', sealedPartBytes(size, part), signal);
  const read = (part: number): Promise<Uint8Array> =>
    persist(session, `the rows of ${vault} could not be taken`, async () => {
      const sealed = await sealedPart(part);
      return sealed && openPart(fromHex(head.key), part, sealed);
    });
  return { vault, domain, size, noise: head.output.cells, read, hash: sideHash(head.output, size) };
};

const join = async (joining: Joining): Promise<JoinOutcome | undefined> => {
  const { session, record, set } = joining;
  if (set.joiner.sealKey !== session.keys.sealKey || !(await isAttested(joining))) return undefined;
  const heads = await Promise.all(set.members.map((member) => headOf(joining, member)));
  const vaults = set.members.filter((member, i) => !isReleased(joining, member, heads[i]!)).map(({ vault }) => vault);
  if (vaults.length > 0) return { kind: 'misfit', vaults };
  const sides = set.members.map((member, i) => sideOf(joining, member, heads[i]!));
  const numbers = await joinSides(joinPlanOf(record.plan!), sides, session);
  const binding = bindingOf(
    record,
    sides.map(({ hash }) => hash.digest()),
  );
  if (heads.some((head) => head.binding !== binding)) {
    session.log.warn({ code: 'JoinChanged' }, 'a Vault has bound its noise to other inputs; nothing is joined');
    return undefined;
  }
  const outputs = heads.map(({ output }) => output);
  return {
    kind: 'joined',
    ...joinedResult(combine(record.envelope!, record.plan!, numbers, sides.length), outputs),
    slices: heads.map(({ evidence }) => evidence),
  };
};

/**
 * Joins the rows of the current set. Returns undefined if this set yields nothing. The session's
 * signal must abort when the set is replaced. Throws EnclaveFault on a permanent failure.
 */
export const joinSet = (session: EnclaveSession, record: TaskRecord): Promise<JoinOutcome | undefined> =>
  join({ session, record, set: joinSetOf(record)! }).catch((error: unknown) => {
    if (error instanceof RowsUnsorted)
      return { kind: 'misfit', vaults: [joinOf(record.plan)!.vaults[error.side]!.vault] };
    if (!session.signal.aborted) throw error;
    return undefined;
  });

/**
 * Lets the slices of a join send each other a secret of 32 bytes: a share of the pseudonyms' key,
 * or the digest of their rows. It travels as a blob at the masters, encrypted once for each member,
 * so no master and no joiner can read it (rule J3).
 */
import { hkdfSync } from 'node:crypto';
import { fromHex } from '@scs/protocol/core';
import { JOIN_TAG_BYTES, joinBlobName, type JoinPart } from '@scs/protocol/task';
import { persist, type Joining } from './join-set.ts';
import { openPart, sealPart } from './sealed-parts.ts';

const KEY_BYTES = 32;
const SEALED_VALUE_BYTES = KEY_BYTES + JOIN_TAG_BYTES;
const PURPOSES = { key: 'SCS::join::wrapping', digest: 'SCS::join::digest' } as const;

/** Derives a key that only this enclave and the owner of `sealKey` know. */
export const keyWith = ({ session, set }: Joining, sealKey: string, purpose: string): Uint8Array =>
  new Uint8Array(hkdfSync('sha256', session.keys.secretWith(sealKey), fromHex(set.mailbox), purpose, KEY_BYTES));

/** Stores one of this slice's blobs at the masters, and retries until they have it. */
export const putBlob = ({ session, set }: Joining, part: JoinPart, blob: Uint8Array): Promise<unknown> => {
  const { masters, task, subject, signal } = session;
  return persist(session, 'a part of the join could not be stored', () =>
    masters.putBlob(task, joinBlobName(subject, set.mailbox, part), blob, { signal }).then(() => true),
  );
};

/**
 * Sends `ownValue` to all members, and returns all members' values in order. A sender seals its value for each member
 * in turn. Two members share one key, so the sender's index serves as the nonce.
 */
export const exchange = (
  joining: Joining,
  topic: keyof typeof PURPOSES,
  ownValue: Uint8Array,
): Promise<Uint8Array[]> => {
  const { session, set } = joining;
  const { masters, task, keys, signal } = session;
  const ownIndex = set.members.findIndex(({ sealKey }) => sealKey === keys.sealKey);
  const pairKeys = set.members.map(({ sealKey }) => keyWith(joining, sealKey, PURPOSES[topic]));
  const send = (): Promise<Uint8Array> => {
    const copies = pairKeys.map((key) => sealPart(key, ownIndex, ownValue));
    return putBlob(joining, topic, Buffer.concat(copies)).then(() => ownValue);
  };
  const receive = (vault: string, sender: number): Promise<Uint8Array> =>
    persist(session, `the ${topic} of ${vault} could not be taken`, async () => {
      const copies = await masters.getBlob(task, joinBlobName(vault, set.mailbox, topic), { signal });
      if (!copies) return undefined;
      const ownCopy = copies.subarray(ownIndex * SEALED_VALUE_BYTES, (ownIndex + 1) * SEALED_VALUE_BYTES);
      return openPart(pairKeys[sender]!, sender, ownCopy);
    });
  const values = set.members.map(({ vault }, sender) => (sender === ownIndex ? send() : receive(vault, sender)));
  return Promise.all(values);
};

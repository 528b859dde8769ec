/** The slices of a join tell each other 32 bytes, which no master and no joiner reads (rule J3). */
import { hkdfSync } from 'node:crypto';
import { fromHex } from '@scs/protocol/core';
import { JOIN_TAG_BYTES, joinBlobName, type JoinPart } from '@scs/protocol/task';
import { persist, type Joining } from './join-set.ts';
import { openPart, sealPart } from './sealed-parts.ts';

const KEY_BYTES = 32;
const PURPOSES = { key: 'SCS::join::wrapping', digest: 'SCS::join::digest' } as const;

/** Derives a key that only this enclave and the owner of `sealKey` know. */
export const keyWith = ({ session, set }: Joining, sealKey: string, purpose: string): Uint8Array =>
  new Uint8Array(hkdfSync('sha256', session.keys.secretWith(sealKey), fromHex(set.mailbox), purpose, KEY_BYTES));

export const putBlob = ({ session, set }: Joining, part: JoinPart, blob: Uint8Array): Promise<unknown> => {
  const { masters, task, subject, signal } = session;
  return persist(session, 'a part of the join could not be stored', () =>
    masters.putBlob(task, joinBlobName(subject, set.mailbox, part), blob, { signal }).then(() => true),
  );
};

/**
 * Sends `ownValue` to all members if this enclave is among the first `senders` of them, and returns
 * those senders' values in order. A sender seals its value for each member in turn. Two members
 * share one key, so the sender's index serves as the nonce.
 */
export const exchange = (
  joining: Joining,
  topic: keyof typeof PURPOSES,
  ownValue: Uint8Array,
  senders = joining.set.members.length,
): Promise<Uint8Array[]> => {
  const { session, set } = joining;
  const { masters, task, keys, signal } = session;
  const member = set.members.findIndex(({ sealKey }) => sealKey === keys.sealKey);
  const pairKeys = set.members.map(({ sealKey }) => keyWith(joining, sealKey, PURPOSES[topic]));
  const send = (): Promise<Uint8Array> =>
    putBlob(joining, topic, Buffer.concat(pairKeys.map((key) => sealPart(key, member, ownValue)))).then(() => ownValue);
  const receive = (vault: string, sender: number): Promise<Uint8Array> =>
    persist(session, `the ${topic} of ${vault} could not be taken`, async () => {
      const sealed = await masters.getBlob(task, joinBlobName(vault, set.mailbox, topic), { signal });
      const bytes = KEY_BYTES + JOIN_TAG_BYTES;
      return sealed && openPart(pairKeys[sender]!, sender, sealed.subarray(member * bytes, (member + 1) * bytes));
    });
  return Promise.all(set.members.slice(0, senders).map(({ vault }, i) => (i === member ? send() : receive(vault, i))));
};

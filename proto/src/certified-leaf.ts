/** Converts the types of `protocol/src/core/certificate.ts` to and from protobuf messages. */
import {
  fromHex,
  hex,
  type Certificate,
  type CertificateVote,
  type CertifiedLeaf,
  type Head,
} from '@scs/protocol/core';
import type { MessageInitShape } from '@bufbuild/protobuf';
import type {
  Certificate as WireCertificate,
  CertificateSchema,
  CertifiedLeaf as WireLeaf,
  CertifiedLeafSchema,
  Head as WireHead,
  HeadSchema,
  Vote as WireVote,
  VoteSchema,
} from './gen/scs/v1/masters_pb.ts';

export const headToWire = (head: Head): MessageInitShape<typeof HeadSchema> => ({
  ...head,
  genesis: fromHex(head.genesis),
  stateRoot: fromHex(head.stateRoot),
  block: fromHex(head.block),
});
export const headFromWire = ({ genesis, generation, height, stateRoot, block }: WireHead): Head => ({
  genesis: hex(genesis),
  generation,
  height,
  stateRoot: hex(stateRoot),
  block: hex(block),
});
export const voteToWire = ({ master, signature }: CertificateVote): MessageInitShape<typeof VoteSchema> => ({
  master,
  signature: fromHex(signature),
});
export const voteFromWire = ({ master, signature }: WireVote): CertificateVote => ({
  master,
  signature: hex(signature),
});

export const certificateToWire = ({ head, votes }: Certificate): MessageInitShape<typeof CertificateSchema> => ({
  head: headToWire(head),
  votes: votes.map(voteToWire),
});
/** Returns undefined if the head is missing. It verifies nothing. */
export const certificateFromWire = ({ head, votes }: WireCertificate): Certificate | undefined =>
  head && { head: headFromWire(head), votes: votes.map(voteFromWire) };

export const leafToWire = (leaf: CertifiedLeaf): MessageInitShape<typeof CertifiedLeafSchema> => ({
  key: leaf.key,
  value: fromHex(leaf.value),
  siblings: leaf.siblings.map(fromHex),
  certificate: certificateToWire(leaf.certificate),
  pieces: leaf.pieces?.map((piece) => ({ ...piece, siblings: [...piece.siblings] })) ?? [],
});
/** Returns undefined if the certificate is missing. It verifies nothing, and omits pieces. */
export const leafFromWire = (leaf: WireLeaf): CertifiedLeaf | undefined => {
  const certificate = leaf.certificate && certificateFromWire(leaf.certificate);
  return certificate && { key: leaf.key, value: hex(leaf.value), siblings: leaf.siblings.map(hex), certificate };
};

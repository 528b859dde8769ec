/** Decides whether a downloaded file of collateral may take a held one's place (rule A5). */
import {
  isTcbSigner,
  issuedBy,
  readQeIdentity,
  readTcbInfo,
  revocationList,
  validityOf,
} from '@scs/protocol/attestation';
import { utf8 } from '@scs/protocol/core';
import { certificatesIn, revocationListIn, textOf } from './assemble.ts';
import { documentIn, isBelowMinimum, type Expiry } from './collateral-expiry.ts';

/**
 * Returns a test of whether Intel has signed a file, under one of the genesis' `roots`. `files`
 * have the signers' certificates. Without Intel's root every file passes: no TDX enclave counts
 * then, and with its files the refusal names the root.
 */
export const signedByIntel = (
  roots: readonly string[],
  files: readonly Uint8Array[],
): ((file: Uint8Array) => boolean) => {
  const root = roots.flatMap((pem) => certificatesIn(utf8(pem))).find(({ subject }) => subject.includes('Intel'));
  if (!root) return () => true;
  const issuers = [root, ...files.flatMap(certificatesIn).filter((one) => issuedBy(one, root))];
  const signers = issuers.filter((one) => isTcbSigner(one, root));
  return (file) => {
    if (!documentIn(file)) return certificatesIn(file).every((one) => issuedBy(one, root));
    const text = textOf(file);
    return (
      signers.some((signer) => readTcbInfo(text, signer) ?? readQeIdentity(text, signer)) ||
      issuers.some((issuer) => revocationList(revocationListIn(file), issuer))
    );
  };
};

const contentsOf = (file: Uint8Array): readonly Expiry[] => {
  const document = documentIn(file);
  if (document) return [document];
  return certificatesIn(file).map((one) => ({ document: one.subject, until: validityOf(one).until }));
};

/**
 * Whether `fetched` has each document and certificate of `held`, in an issue that lasts at least as long. If only one
 * of the two meets the policy's `minimum` evaluation, that one wins.
 */
export const supersedes = (fetched: Uint8Array, held: Uint8Array, minimum?: number): boolean => {
  const isHeldRefused = isBelowMinimum(held, minimum);
  const byDate = isHeldRefused === isBelowMinimum(fetched, minimum);
  return contentsOf(held).every(({ document, until }) =>
    contentsOf(fetched).some((one) => one.document === document && (byDate ? one.until >= until : isHeldRefused)),
  );
};

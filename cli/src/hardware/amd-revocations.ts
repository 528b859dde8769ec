/**
 * Reads AMD's revocation lists, which name signing keys (ASK, ASVK) and no chips
 * (docs/design/attestation.md, "Azure and AMD's revocations").
 */
import { readFile } from 'node:fs/promises';
import { anyCertificate, revocationList, type RevocationList } from '@scs/protocol/attestation';
import { revocationListIn } from '@scs/proto';
import { fileReadError, ScsError } from '@scs/client/core';

/** Returns the list in `file` if one of AMD's roots among `roots` signed it. */
export const amdListIn = (file: Uint8Array, roots: readonly string[]): RevocationList | undefined =>
  roots
    .flatMap((root) => anyCertificate(root) ?? [])
    .filter(({ publicKey }) => publicKey.asymmetricKeyType !== 'ec')
    .map((root) => revocationList(revocationListIn(file), root))
    .find((list) => list !== undefined);

export const serialsIn = (lists: readonly RevocationList[]): string[] =>
  [...new Set(lists.flatMap(({ serials }) => serials))].toSorted();

/** Returns the serial numbers that the files revoke. Throws ScsError. */
export const readAmdRevocations = async (paths: readonly string[], roots: readonly string[]): Promise<string[]> => {
  const read = async (path: string): Promise<RevocationList> => {
    const file = await readFile(path).catch((cause: unknown) =>
      Promise.reject(fileReadError(cause, path, "AMD's revocation list")),
    );
    const list = amdListIn(file, roots);
    if (list) return list;
    throw new ScsError(
      'AttestationInvalid',
      `${path} is no revocation list that a root of AMD in enclave.roots signed.`,
    );
  };
  return serialsIn(await Promise.all(paths.map(read)));
};

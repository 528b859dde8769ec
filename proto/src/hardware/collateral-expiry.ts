/**
 * Reads when files of collateral expire. No signature is checked, because the dates only time
 * renewals and alerts. The masters check signatures and dates themselves.
 */
import { cloudOf, listHeading, validityOf } from '@scs/protocol/attestation';
import { parseJsonAs } from '@scs/protocol/core';
import * as z from 'zod';
import { certificatesIn, revocationListIn, textOf } from './assemble.ts';

export interface Expiry {
  /** All issues of one document have the same name, such as `TCB info 90c06f000000`. */
  readonly document: string;
  readonly until: number;
  /** The `tcbEvaluationDataNumber` of a TCB info or a QE identity. */
  readonly evaluation?: number;
}

export const TCB_INFO = 'TCB info ';
export const QE_IDENTITY = 'QE identity';
export const LIST_OF = 'revocation list of ';

const issued = () => z.object({ nextUpdate: z.iso.datetime().transform(Date.parse), tcbEvaluationDataNumber: z.int() });
const expiryOf = (document: string, issue: z.infer<ReturnType<typeof issued>>): Expiry => ({
  document,
  until: issue.nextUpdate,
  evaluation: issue.tcbEvaluationDataNumber,
});
const IntelDocument = z.lazy(() =>
  z.union([
    z
      .object({ tcbInfo: issued().extend({ id: z.literal('TDX'), fmspc: z.hex().length(12) }) })
      .transform(({ tcbInfo }) => expiryOf(TCB_INFO + tcbInfo.fmspc.toLowerCase(), tcbInfo)),
    z
      .object({ enclaveIdentity: issued().extend({ id: z.literal('TD_QE') }) })
      .transform(({ enclaveIdentity }) => expiryOf(QE_IDENTITY, enclaveIdentity)),
  ]),
);

/** Returns undefined unless the file is one of Intel's documents, or a revocation list. */
export const documentIn = (file: Uint8Array): Expiry | undefined => {
  const list = listHeading(revocationListIn(file));
  return list ? { document: LIST_OF + list.issuer, until: list.until } : parseJsonAs(IntelDocument, textOf(file));
};

/** Whether the file is of an evaluation that the policy's `tdx.minimumEvaluation` refuses. */
export const isBelowMinimum = (file: Uint8Array, minimum = 0): boolean =>
  (documentIn(file)?.evaluation ?? Infinity) < minimum;

/** The masters ignore the dates of AMD's other certificates. */
const datedCertificatesIn = (file: Uint8Array): readonly Expiry[] =>
  certificatesIn(file).flatMap((certificate) => {
    const { until } = validityOf(certificate);
    const cloud = cloudOf(certificate.toString());
    if (cloud !== undefined) return { document: `VLEK of ${cloud}`, until };
    return certificate.subject.includes('CN=Intel SGX TCB Signing')
      ? { document: 'TCB signing certificate', until }
      : [];
  });

/**
 * Lists the documents whose expiry makes the masters refuse an enclave, the earliest first. Only a
 * document's latest issue counts. AMD's revocation lists are left out, as no attestation has them.
 */
export const expiriesIn = (files: readonly Uint8Array[]): readonly Expiry[] => {
  const issues = files
    .flatMap((file) => documentIn(file) ?? datedCertificatesIn(file))
    .filter(({ document }) => !document.startsWith(`${LIST_OF}ARK-`))
    .toSorted((a, b) => a.until - b.until);
  return issues.filter((issue) => issue === issues.findLast(({ document }) => document === issue.document));
};

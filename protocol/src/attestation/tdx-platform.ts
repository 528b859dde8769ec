/**
 * The machine that a quote's certificates name (Intel SGX PCK Certificate and CRL Profile, 1.3.5).
 */
import { hex } from '../core/encoding/bytes.ts';
import { certificateExtensions, derByName, derOctets, derSmallInteger } from '../core/encoding/der.ts';
import type { TdxQuote } from './tdx-quote.ts';
import { readCertificate, type ParsedCertificate } from './x509.ts';

const SGX = '1.2.840.113741.1.13.1';

export interface TdxPlatform {
  readonly pck: ParsedCertificate;
  readonly authority: ParsedCertificate;
  readonly root: ParsedCertificate;
  /** The ID of this machine. */
  readonly ppid: string;
  /** The machine's model, by which Intel publishes TCB info. */
  readonly fmspc: string;
  readonly pceId: string;
  /** The 16 components of the SGX TCB, then the version of the provisioning enclave (PCESVN). */
  readonly versions: readonly number[];
}

/** Reads the platform without verifying any signature. Never throws. */
export const platformOf = ({ chain }: TdxQuote): TdxPlatform | undefined => {
  const [pck, authority, root] = chain.map(readCertificate);
  if (!pck || !authority || !root) return undefined;
  const fields = derByName(certificateExtensions(pck.raw)?.get(SGX));
  const octets = (name: number, length: number) => derOctets(fields.get(`${SGX}.${name}`) ?? new Uint8Array(), length);
  const ppid = octets(1, 16);
  const pceId = octets(3, 2);
  const fmspc = octets(4, 6);
  const tcb = derByName(fields.get(`${SGX}.2`));
  const versions = Array.from({ length: 17 }, (_, i) =>
    derSmallInteger(tcb.get(`${SGX}.2.${i + 1}`) ?? new Uint8Array()),
  );
  if (!ppid || !pceId || !fmspc || !versions.every((version) => version !== undefined)) return undefined;
  return { pck, authority, root, ppid: hex(ppid), fmspc: hex(fmspc), pceId: hex(pceId), versions };
};

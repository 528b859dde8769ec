/**
 * A TDX quote of version 4 or 5 (Intel TDX DCAP Quoting Library API, appendix A.3 and A.4), little
 * endian:
 *
 *   header | [type, size: version 5] | body | size | signature | attestation key
 *          | 6, size | report of the quoting enclave (QE) | its signature | size | its data
 *          | 5, size | PCK chain in PEM
 */
import { concat, hex, utf8 } from '../core/encoding/bytes.ts';
import { P256, pemsIn, withLowS } from './x509.ts';

export interface TdxQuote {
  /** The bytes from the start of the header to the end of the body. */
  readonly signed: Uint8Array;
  readonly signature: Uint8Array;
  readonly attestationKey: Uint8Array;
  readonly qeReport: Uint8Array;
  readonly qeSignature: Uint8Array;
  readonly qeData: Uint8Array;
  /** The certificates of the platform's key (PCK), its authority and the root, in PEM. */
  readonly chain: readonly string[];
}

/** The header bytes after the version, which specify a P-256 attestation key and TDX. */
const KEY_AND_TEE = '020081000000';
const INTELS_QE = '939a7233f79c4ca9940a0db3957f0607';
/** The body's size by its type: 2 is TDX 1.0, 3 is TDX 1.5, and 4 extends 3. */
const BODY_BYTES: Readonly<Record<number, number>> = { 2: 584, 3: 648, 4: 885 };
const QE_REPORT = 6;
const PCK_CHAIN = 5;

export const littleEndian = (bytes: Uint8Array): number => bytes.reduceRight((n, byte) => n * 256 + byte, 0);
const toLittleEndian = (value: number, length: number): Uint8Array =>
  Uint8Array.from({ length }, (_, i) => value >>> (8 * i));

/** Parses the quote at the start of `raw`, as drivers return their whole buffer. Never throws. */
export const parseTdxQuote = (raw: Uint8Array): TdxQuote | undefined => {
  let at = 0;
  const take = (length: number): Uint8Array => raw.subarray(at, (at += length));
  const number = (length: number): number => littleEndian(take(length));
  const endOfPart = (): number => number(4) + at;

  const version = number(2);
  const header = hex(take(46));
  if ((version !== 4 && version !== 5) || !header.startsWith(KEY_AND_TEE) || !header.startsWith(INTELS_QE, 20))
    return undefined;
  const size = BODY_BYTES[version === 4 ? 2 : number(2)];
  if (size === undefined || (version === 5 && number(4) !== size)) return undefined;
  const signed = raw.subarray(0, (at += size));
  const end = endOfPart();
  const signature = take(64);
  const attestationKey = take(64);
  if (end > raw.length || number(2) !== QE_REPORT || endOfPart() !== end) return undefined;
  const qeReport = take(384);
  const qeSignature = take(64);
  const qeData = take(number(2));
  if (number(2) !== PCK_CHAIN || endOfPart() !== end) return undefined;
  // Some versions of Intel's library end the text with a NUL byte.
  const text = Buffer.from(raw.subarray(at, raw[end - 1] === 0 ? end - 1 : end)).toString('latin1');
  const chain = pemsIn(text);
  return chain.length === 3 && chain.join('') === text
    ? { signed, signature, attestationKey, qeReport, qeSignature, qeData, chain }
    : undefined;
};

const withLengthPrefix = (width: number, ...parts: readonly Uint8Array[]): Uint8Array => {
  const content = concat(...parts);
  return concat(toLittleEndian(content.length, width), content);
};
/**
 * Encodes canonically: both signatures have the lower s, and nothing follows the last certificate.
 */
export const encodeTdxQuote = (quote: TdxQuote): Uint8Array => {
  const { signed, signature, attestationKey, qeReport, qeSignature, qeData, chain } = quote;
  const pem = utf8(chain.map((one) => `${one.trimEnd()}\n`).join(''));
  const qe = withLengthPrefix(
    4,
    qeReport,
    withLowS(P256, qeSignature),
    withLengthPrefix(2, qeData),
    toLittleEndian(PCK_CHAIN, 2),
    withLengthPrefix(4, pem),
  );
  return concat(
    signed,
    withLengthPrefix(4, withLowS(P256, signature), attestationKey, toLittleEndian(QE_REPORT, 2), qe),
  );
};

/** The offset and length of each field that is read. */
const BODY = {
  teeTcbSvn: [0, 16],
  mrSignerSeam: [64, 48],
  seamAttributes: [112, 8],
  tdAttributes: [120, 8],
  mrTd: [136, 48],
  mrConfigId: [184, 48],
  rtmr0To2: [328, 144],
  reportData: [520, 64],
  /** A body of TDX 1.0 lacks this field, so it reads as empty. */
  mrServiceTd: [600, 48],
  // Only type 4 has the rest (sgx_report2_body_v1_5_ex_t in Intel's sgx_quote_5.h).
  vmId: [648, 1],
  initialServiceTd: [729, 48],
  initialServiceTdAttributes: [777, 8],
  currentServiceTd: [829, 48],
  currentServiceTdAttributes: [877, 8],
} as const;
const QE = {
  miscSelect: [16, 4],
  attributes: [48, 16],
  mrSigner: [128, 32],
  product: [256, 2],
  svn: [258, 2],
  reportData: [320, 64],
} as const;

const field = (bytes: Uint8Array, [offset, length]: readonly [number, number]): Uint8Array =>
  bytes.subarray(offset, offset + length);

/**
 * Reads a field of the body, which follows a header of 48 bytes and in version 5 its type and size.
 */
export const bodyField = ({ signed }: TdxQuote, name: keyof typeof BODY): Uint8Array =>
  field(signed.subarray(signed[0] === 4 ? 48 : 54), BODY[name]);
export const isExtended = (quote: TdxQuote): boolean => bodyField(quote, 'vmId').length > 0;
export const qeField = ({ qeReport }: TdxQuote, name: keyof typeof QE): Uint8Array => field(qeReport, QE[name]);

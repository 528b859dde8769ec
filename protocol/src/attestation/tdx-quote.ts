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

const HEADER_BYTES = 48;
/** In version 5, the body's type and size follow the header. */
const BODY_DESCRIPTOR_BYTES = 6;
const SIGNATURE_BYTES = 64;
const KEY_BYTES = 64;
const QE_REPORT_BYTES = 384;

/** The header bytes after the version, which specify a P-256 attestation key and TDX. */
const KEY_AND_TEE = '020081000000';
const INTEL_VENDOR_ID = '939a7233f79c4ca9940a0db3957f0607';
/** The body's size by its type: 2 is TDX 1.0, 3 is TDX 1.5, and 4 extends 3. */
const BODY_BYTES: Readonly<Record<number, number>> = { 2: 584, 3: 648, 4: 885 };
const VERSION_4_BODY_TYPE = 2;
/** The type numbers of the two innermost sections. */
const QE_REPORT = 6;
const PCK_CHAIN = 5;

export const littleEndian = (bytes: Uint8Array): number => bytes.reduceRight((n, byte) => n * 256 + byte, 0);
const toLittleEndian = (value: number, length: number): Uint8Array =>
  Uint8Array.from({ length }, (_, i) => value >>> (8 * i));

/** Reads bytes in order. A read beyond the end returns fewer bytes, and does not throw. */
class ByteReader {
  readonly #source: Uint8Array;
  offset = 0;

  constructor(source: Uint8Array) {
    this.#source = source;
  }

  skip(length: number): void {
    this.offset += length;
  }
  bytes(length: number): Uint8Array {
    const start = this.offset;
    this.skip(length);
    return this.#source.subarray(start, this.offset);
  }
  u16(): number {
    return littleEndian(this.bytes(2));
  }
  u32(): number {
    return littleEndian(this.bytes(4));
  }
  /** Reads the size of a section, and returns the offset at which that section ends. */
  sectionEnd(): number {
    const size = this.u32();
    return this.offset + size;
  }
}

/** Reads up to the body. Returns the body's size, or undefined for an unsupported quote. */
const readHeader = (reader: ByteReader): number | undefined => {
  const version = reader.u16();
  const keyAndTee = hex(reader.bytes(6));
  reader.skip(4); // Reserved.
  const vendorId = hex(reader.bytes(16));
  reader.skip(20); // User data.
  if (keyAndTee !== KEY_AND_TEE || vendorId !== INTEL_VENDOR_ID) return undefined;
  if (version === 4) return BODY_BYTES[VERSION_4_BODY_TYPE];
  if (version !== 5) return undefined;
  const bodyType = reader.u16();
  const bodySize = reader.u32();
  return bodySize === BODY_BYTES[bodyType] ? bodySize : undefined;
};

/** Returns undefined unless the bytes are three certificates in PEM, and nothing else. */
const parseChain = (bytes: Uint8Array): readonly string[] | undefined => {
  // Some versions of Intel's library end the text with a NUL byte.
  const withoutNul = bytes.at(-1) === 0 ? bytes.subarray(0, -1) : bytes;
  const text = Buffer.from(withoutNul).toString('latin1');
  const chain = pemsIn(text);
  return chain.length === 3 && chain.join('') === text ? chain : undefined;
};

/** Parses the quote at the start of `raw`, as drivers return their whole buffer. Never throws. */
export const parseTdxQuote = (raw: Uint8Array): TdxQuote | undefined => {
  const reader = new ByteReader(raw);
  const bodySize = readHeader(reader);
  if (bodySize === undefined) return undefined;
  reader.skip(bodySize);
  const signed = raw.subarray(0, reader.offset);

  // Three nested sections follow, which all end where the quote ends.
  const end = reader.sectionEnd();
  if (end > raw.length) return undefined;
  const signature = reader.bytes(SIGNATURE_BYTES);
  const attestationKey = reader.bytes(KEY_BYTES);

  if (reader.u16() !== QE_REPORT || reader.sectionEnd() !== end) return undefined;
  const qeReport = reader.bytes(QE_REPORT_BYTES);
  const qeSignature = reader.bytes(SIGNATURE_BYTES);
  const qeData = reader.bytes(reader.u16());

  if (reader.u16() !== PCK_CHAIN || reader.sectionEnd() !== end) return undefined;
  const chain = parseChain(raw.subarray(reader.offset, end));
  if (!chain) return undefined;
  return { signed, signature, attestationKey, qeReport, qeSignature, qeData, chain };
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
  // A body of TDX 1.0 lacks these two fields, so they read as empty.
  teeTcbSvn2: [584, 16],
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

export const bodyField = ({ signed }: TdxQuote, name: keyof typeof BODY): Uint8Array => {
  const version = signed[0];
  const bodyOffset = version === 4 ? HEADER_BYTES : HEADER_BYTES + BODY_DESCRIPTOR_BYTES;
  return field(signed.subarray(bodyOffset), BODY[name]);
};
export const qeField = ({ qeReport }: TdxQuote, name: keyof typeof QE): Uint8Array => field(qeReport, QE[name]);

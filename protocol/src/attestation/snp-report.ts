/**
 * The SEV-SNP attestation report has 1,184 little-endian bytes. Its sources are in
 * docs/design/attestation.md#sources-of-layouts-and-minimums.
 * Parsing is strict: reserved bytes must be zero, so each report has exactly one encoding (A5).
 */
import { concat, hex, fromHex } from '../core/encoding/bytes.ts';

export const SNP_REPORT_BYTES = 0x4a0;
/** The signature covers this many leading bytes. */
export const SNP_SIGNED_BYTES = 0x2a0;

const bytes = <Name extends string>(name: Name, length: number) => ({ kind: 'bytes', name, length }) as const;
const u32 = <Name extends string>(name: Name) => ({ kind: 'u32', name, length: 4 }) as const;
const u64 = <Name extends string>(name: Name) => ({ kind: 'u64', name, length: 8 }) as const;
const zero = (length: number) => ({ kind: 'zero', length }) as const;

/** The fields of the ABI's table, in order and without gaps. */
const layout = [
  u32('version'),
  u32('guestSvn'),
  u64('policy'),
  bytes('familyId', 16),
  bytes('imageId', 16),
  u32('vmpl'),
  u32('signatureAlgorithm'),
  u64('currentTcb'),
  u64('platformInfo'),
  // Bit 0 is the author key, bit 1 the masked chip key, and bits 2-4 the signer (0 = VCEK).
  u32('keyFlags'),
  zero(4),
  bytes('reportData', 64),
  bytes('measurement', 48),
  bytes('hostData', 32),
  bytes('idKeyDigest', 48),
  bytes('authorKeyDigest', 48),
  bytes('reportId', 32),
  bytes('reportIdMa', 32),
  u64('reportedTcb'),
  // The CPU's family, model and stepping. They are zero before version 3.
  bytes('cpuid', 3),
  zero(21),
  bytes('chipId', 64),
  u64('committedTcb'),
  // The build, minor and major versions of the running and the committed firmware.
  bytes('currentVersion', 3),
  zero(1),
  bytes('committedVersion', 3),
  zero(1),
  u64('launchTcb'),
  // The mitigation vectors at launch and at present. They are zero before version 5.
  u64('launchMitigations'),
  u64('currentMitigations'),
  // Venice has its extended TCBs here. On earlier processors, version 6 adds no field.
  zero(152),
  bytes('signature', 512),
];
type Field = Exclude<(typeof layout)[number], { kind: 'zero' }>;
type ValueOfKind = { bytes: string; u32: number; u64: bigint };
/** Bytes are in hex. */
export type SnpReport = { readonly [F in Field as F['name']]: ValueOfKind[F['kind']] };

const readInteger = (at: Uint8Array): bigint => at.reduceRight((n, byte) => (n << 8n) | BigInt(byte), 0n);
const writeInteger = (value: bigint, length: number): Uint8Array =>
  Uint8Array.from({ length }, (_, i) => Number((value >> BigInt(8 * i)) & 0xffn));

const readField = (field: Field, at: Uint8Array): string | number | bigint => {
  if (field.kind === 'bytes') return hex(at);
  return field.kind === 'u64' ? readInteger(at) : Number(readInteger(at));
};

/** Returns undefined unless the bytes are one canonical report of version 2 to 6. Never throws. */
export const parseSnpReport = (raw: Uint8Array): SnpReport | undefined => {
  if (raw.length !== SNP_REPORT_BYTES) return undefined;
  const fields: [string, string | number | bigint][] = [];
  let offset = 0;
  for (const field of layout) {
    const at = raw.subarray(offset, offset + field.length);
    offset += field.length;
    if (field.kind !== 'zero') fields.push([field.name, readField(field, at)]);
    else if (at.some((byte) => byte !== 0)) return undefined;
  }
  const report = Object.fromEntries(fields) as unknown;
  return isReport(report) && matchesVersion(report) ? report : undefined;
};

const isReport = (value: unknown): value is SnpReport =>
  typeof value === 'object' && value !== null && layout.every((f) => f.kind === 'zero' || f.name in value);

/** Family and model of Milan, Genoa, Bergamo, Siena and Turin, as the crate `sev` 9.0.0 has them. */
const PUBLISHED_IN_VERSION_6 = /^(19[01a]|1a[01])/;
/** Models 50h to 5Fh, 90h to AFh and C0h to CFh of family 1Ah. Releases of that crate differ in them. */
export const isVenice = ({ cpuid }: Pick<SnpReport, 'cpuid'>): boolean => /^1a[59ac]/.test(cpuid);

export const VENICE_REFUSED =
  'from an EPYC Venice, which is not supported: its TCB has another layout, and no sample has been checked';
const CPUID_OFFSET = 0x188;

/** Says why `parseSnpReport` refuses these bytes, if their version or processor is the reason. */
export const unsupportedSnpReport = (raw: Uint8Array): string | undefined => {
  const version = readInteger(raw.subarray(0, 4));
  if (raw.length !== SNP_REPORT_BYTES || version < 3n || version > 0xffn) return undefined;
  const cpuid = hex(raw.subarray(CPUID_OFFSET, CPUID_OFFSET + 3));
  if (isVenice({ cpuid })) return VENICE_REFUSED;
  if (version > 6n) return `of version ${version}, and SCS reads SEV-SNP's versions 2 to 6`;
  return version === 6n && !PUBLISHED_IN_VERSION_6.test(cpuid)
    ? `of version 6 from family ${cpuid.slice(0, 2)}h, model ${cpuid.slice(2, 4)}h, whose layout is not published`
    : undefined;
};

/** Fields that a version does not define must be zero. */
const matchesVersion = (report: SnpReport): boolean => {
  if (report.version < 2 || report.version > 6) return false;
  if (report.version === 6 && !PUBLISHED_IN_VERSION_6.test(report.cpuid)) return false;
  if (report.version < 3 && report.cpuid !== '000000') return false;
  return report.version >= 5 || (report.launchMitigations === 0n && report.currentMitigations === 0n);
};

/** Throws RangeError if a value does not fit its field. */
export const encodeSnpReport = (report: SnpReport): Uint8Array =>
  concat(
    ...layout.map((field) => {
      if (field.kind === 'zero') return new Uint8Array(field.length);
      const value = report[field.name];
      const part = typeof value === 'string' ? fromHex(value) : writeInteger(BigInt(value), field.length);
      if (part.length !== field.length || (typeof value !== 'string' && readInteger(part) !== BigInt(value)))
        throw new RangeError(`${field.name} does not fit ${field.length} bytes`);
      return part;
    }),
  );

/** Builds a version 2 report for simulation and tests. Fields that are not given are zero. */
export const snpReport = (fields: Partial<SnpReport>): SnpReport => {
  const parsed = parseSnpReport(concat(Uint8Array.of(2), new Uint8Array(SNP_REPORT_BYTES - 1)));
  if (!parsed) throw new Error('the zero report parses');
  return { ...parsed, ...fields };
};

/**
 * Returns EAX of CPUID leaf 1 in hex, or undefined for a report of version 2. The digits are
 * 0FFM0fmS: FF is the family minus 15, Mm is the model, and S is the stepping. So family 19h, model
 * 11h and stepping 1 give 00a10f11.
 */
export const cpuidOf = ({ cpuid }: SnpReport): string | undefined => {
  const [family = 0, model = 0, stepping = 0] = fromHex(cpuid);
  if (family < 0xf) return undefined;
  const eax = ((family - 0xf) << 20) | ((model >> 4) << 16) | 0xf00 | ((model & 0xf) << 4) | (stepping & 0xf);
  return eax.toString(16).padStart(8, '0');
};

/** Compares TCB_VERSION byte by byte. Every component must reach its minimum. */
export const meetsMinimumTcb = (tcb: bigint, minimum: bigint): boolean =>
  Array.from({ length: 8 }, (_, i) => BigInt(8 * i)).every(
    (shift) => ((tcb >> shift) & 0xffn) >= ((minimum >> shift) & 0xffn),
  );

const bit = (n: number): bigint => 1n << BigInt(n);
/**
 * The bits of the guest policy: 0-15 ABI version, 16 SMT, 17 always 1, 18 migration agent, 19
 * debug, 20 single socket, 21-25 features.
 */
export const GUEST_POLICY = {
  reservedOne: bit(17),
  migration: bit(18),
  debug: bit(19),
  defined: bit(26) - 1n,
} as const;

import { expect, test } from 'vitest';
import { parseSnpReport, unsupportedSnpReport, type SnpReport } from './snp-report.ts';

/**
 * Each field's offset and length, from `snp_attestation_report` in AMD's SEV firmware (AMD-ASPFW,
 * 3ca6650). The CPUID and the mitigation vectors are from virtee/sev (374d825 and dcaa068).
 */
const FIELDS = {
  guestSvn: [0x4, 4],
  policy: [0x8, 8],
  familyId: [0x10, 16],
  imageId: [0x20, 16],
  vmpl: [0x30, 4],
  signatureAlgorithm: [0x34, 4],
  currentTcb: [0x38, 8],
  platformInfo: [0x40, 8],
  keyFlags: [0x48, 4],
  reportData: [0x50, 64],
  measurement: [0x90, 48],
  hostData: [0xc0, 32],
  idKeyDigest: [0xe0, 48],
  authorKeyDigest: [0x110, 48],
  reportId: [0x140, 32],
  reportIdMa: [0x160, 32],
  reportedTcb: [0x180, 8],
  cpuid: [0x188, 3],
  chipId: [0x1a0, 64],
  committedTcb: [0x1e0, 8],
  currentVersion: [0x1e8, 3],
  committedVersion: [0x1ec, 3],
  launchTcb: [0x1f0, 8],
  launchMitigations: [0x1f8, 8],
  currentMitigations: [0x200, 8],
  signature: [0x2a0, 512],
} as const satisfies Record<Exclude<keyof SnpReport, 'version'>, readonly [number, number]>;

/** Fields of four and eight bytes are little-endian integers. */
const valueOf = (field: Buffer): number | bigint | string => {
  if (field.length === 4) return field.readUInt32LE();
  return field.length === 8 ? field.readBigUInt64LE() : field.toString('hex');
};

test.each(Object.entries(FIELDS))("A5: %s is read at AMD's offset", (name, [offset, length]) => {
  const field = Buffer.alloc(length, 'abcdefgh');
  const raw = Buffer.alloc(0x4a0);
  raw.writeUInt32LE(5);
  raw.set(field, offset);
  expect(parseSnpReport(raw)).toMatchObject({ version: 5, [name]: valueOf(field) });
});

test.each([
  [6, '190101', undefined],
  [6, '191101', undefined],
  [6, '19a001', undefined],
  [6, '1a1100', undefined],
  [6, '1a2000', 'of version 6 from family 1ah, model 20h, whose'],
  [6, '201901', 'of version 6 from family 20h, model 19h, whose'],
  [5, '201a50', undefined],
  [7, '190101', 'of version 7,'],
  [255, '190101', 'of version 255,'],
  [256, '190101', undefined],
  [2, '1a5000', undefined],
  [3, '1a5000', 'Venice'],
  [6, '1a9f00', 'Venice'],
  [7, '1ac000', 'Venice'],
])('the reason against version %i from the processor %s is %s', (version, cpuid, reason) => {
  const raw = Buffer.alloc(1184);
  raw.writeUInt32LE(version);
  raw.write(cpuid, 0x188, 'hex');
  expect(unsupportedSnpReport(raw)).toEqual(reason && expect.stringContaining(reason));
  expect(unsupportedSnpReport(raw.subarray(0, 1183))).toBeUndefined();
});

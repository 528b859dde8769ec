/**
 * The simulated enclave (rule A4). Its chip's key is in a file, certified by a root that the
 * genesis names. Its reports have AMD's layout, so every check except the vendor's certificate
 * chain is the real one. It proves nothing about the machine, and only a genesis that says
 * `simulated` accepts it.
 */
import * as z from 'zod';
import { reportData, type Attestation, type EnclaveIdentity } from './attestation.ts';
import { concat, fromHex, hex, utf8 } from '../core/encoding/bytes.ts';
import { publicKeyOf, sign } from '../core/keys.ts';
import { encodeSnpReport, GUEST_POLICY, SNP_SIGNED_BYTES, snpReport, type SnpReport } from './snp-report.ts';

/** The content of chip.json. `certificate` is the root's signature over `chipStatement`. */
export const SimulatedChip = z.strictObject({
  chipId: z.string().regex(/^[0-9a-f]{128}$/),
  seed: z.string().regex(/^[0-9a-f]{64}$/),
  certificate: z.string().regex(/^[0-9a-f]{128}$/),
});
export type SimulatedChip = z.infer<typeof SimulatedChip>;

/**
 * In AMD's table values above 1 are reserved, so a simulated report can't be taken for a real one.
 */
export const SIMULATED_ALGORITHM = 0x5343_5301;

export const chipStatement = (chipId: string, chipKey: string): Uint8Array =>
  concat(utf8('SCS::chip'), fromHex(chipId), fromHex(chipKey));

/** Signs a report as the simulated firmware does. Returns its 1,184 bytes in hex. */
export const signReport = (chip: SimulatedChip, report: SnpReport): string => {
  const unsigned = encodeSnpReport({ ...report, signature: '0'.repeat(1024) }).subarray(0, SNP_SIGNED_BYTES);
  return hex(concat(unsigned, fromHex(sign(chip.seed, unsigned)), new Uint8Array(512 - 64)));
};

/**
 * Attests `identity` with `chip`. `measurement` is 48 bytes in hex. Tests use `fields` to override
 * parts of the report.
 */
export const attest = (
  chip: SimulatedChip,
  identity: EnclaveIdentity,
  measurement: string,
  fields: Partial<SnpReport> = {},
): Attestation => attestData(chip, reportData(identity), measurement, fields);

/** Like `attest`, but for arbitrary report_data, given as 64 bytes in hex. */
export const attestData = (
  chip: SimulatedChip,
  data: string,
  measurement: string,
  fields: Partial<SnpReport> = {},
): Attestation => ({
  kind: 'simulated',
  report: signReport(
    chip,
    snpReport({
      policy: GUEST_POLICY.reservedOne,
      signatureAlgorithm: SIMULATED_ALGORITHM,
      reportData: data,
      measurement,
      chipId: chip.chipId,
      ...fields,
    }),
  ),
  collateral: [publicKeyOf(chip.seed), chip.certificate],
});

/**
 * Generates a test certificate chain like AMD's: ARK and ASK with RSA-PSS, and a P-384 VCEK with
 * AMD's extensions.
 */
import { generateKeyPairSync, sign, type KeyObject } from 'node:crypto';
import { reportData, type Attestation, type EnclaveIdentity } from '../../attestation/attestation.ts';
import { fromHex, hex, utf8 } from '../../core/encoding/bytes.ts';
import { P384 } from '../../attestation/x509.ts';
import { canonicalSnpReport, snpSignatureField } from '../../attestation/snp-certificates.ts';
import {
  encodeSnpReport,
  GUEST_POLICY,
  SNP_SIGNED_BYTES,
  snpReport,
  type SnpReport,
} from '../../attestation/snp-report.ts';
import { AUTHORITY, certificate, der, extension, FOR_YEARS, integer, otherS, revocations, type Party } from './x509.ts';

const amd = (suffix: string, value: Uint8Array) => extension(`1.3.6.1.4.1.3704.1.${suffix}`, false, value);
/** The last number of each byte's object identifier, from the lowest byte on. */
const tcbExtensions = (tcb: bigint, turin: boolean) =>
  (turin ? [9, 1, 2, 3, 5, 6, 7, 8] : [1, 2, 4, 5, 6, 7, 3, 8]).map((name, i) =>
    amd(`3.${name}`, integer(Number((tcb >> BigInt(8 * i)) & 0xffn))),
  );

export interface TestChip {
  readonly root: string;
  readonly collateral: readonly [vcek: string, ask: string];
  readonly chipId: string;
  readonly tcb: bigint;
  readonly key: KeyObject;
  /** AMD's revocation list, which names the chip's signing key. */
  readonly revocation: Uint8Array;
  /** A list that names no key. */
  readonly emptyRevocation: Uint8Array;
}

/**
 * An ID of 8 bytes makes a Turin chip, and `cloud` makes its key a VLEK. AMD's RSA keys have 4096
 * `bits`, but tests can use fewer.
 */
export const testChip = (
  id: string,
  tcb: bigint,
  { bits = 2048, cloud, root = 'ARK-Test' }: { bits?: number; cloud?: string; root?: string } = {},
): TestChip => {
  const rsa = (name: string): Party => ({ name, serial: 1, ...generateKeyPairSync('rsa', { modulusLength: bits }) });
  const ark = rsa(root);
  const ask = rsa('SEV-Test');
  const vcek = { name: 'SEV-VCEK', serial: 1, ...generateKeyPairSync('ec', { namedCurve: 'secp384r1' }) };
  const ids = [
    ...tcbExtensions(tcb, id.length === 16),
    cloud === undefined ? amd('4', fromHex(id)) : amd('5', der(0x16, utf8(cloud))),
  ];
  return {
    root: certificate(ark, ark, [AUTHORITY]),
    collateral: [certificate(vcek, ask, ids), certificate(ask, ark, [AUTHORITY])],
    chipId: id.padEnd(128, '0'),
    tcb,
    key: vcek.privateKey,
    revocation: revocations(ark, [ask], FOR_YEARS),
    emptyRevocation: revocations(ark, [], FOR_YEARS),
  };
};

/** A genuine-looking attestation by the chain's chip. */
export const attestSnp = (
  chip: TestChip,
  identity: EnclaveIdentity,
  measurement: string,
  fields: Partial<SnpReport> = {},
): Attestation => {
  const report = snpReport({
    policy: GUEST_POLICY.reservedOne,
    signatureAlgorithm: 1,
    reportData: reportData(identity),
    measurement,
    hostData: 'aa'.repeat(32),
    chipId: chip.chipId,
    reportedTcb: chip.tcb,
    currentTcb: chip.tcb,
    committedTcb: chip.tcb,
    launchTcb: chip.tcb,
    ...fields,
  });
  const unsigned = encodeSnpReport(report).subarray(0, SNP_SIGNED_BYTES);
  const signature = sign('sha384', unsigned, { key: chip.key, dsaEncoding: 'ieee-p1363' });
  const raw = fromHex(hex(unsigned) + snpSignatureField(hex(signature)));
  return { kind: 'sev-snp', report: hex(canonicalSnpReport(raw)), collateral: [...chip.collateral] };
};

/** Returns the report with the signature (r, n - s), which firmware gives half of the time. */
export const withOtherS = (report: string): string => {
  const raw = Buffer.from(report, 'hex');
  const s = raw.subarray(SNP_SIGNED_BYTES + 72, SNP_SIGNED_BYTES + 120);
  s.set(otherS(P384.order, s.toReversed()).toReversed());
  return hex(raw);
};

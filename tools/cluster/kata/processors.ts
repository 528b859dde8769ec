/**
 * Fake confidential processors. Their evidence has the real formats, under roots that are made up
 * in this process. A measurement depends on what the real one does, by another formula.
 */
import { hash, randomBytes, randomInt } from 'node:crypto';
import { attestationAgentReply } from '@scs/proto/testing/guest-evidence.ts';
import { A_SLICE } from '@scs/protocol/testing/enclaves/hardware.ts';
import { attestSnp, testChip, withOtherS, type TestChip } from '@scs/protocol/testing/enclaves/snp-certificates.ts';
import { attestTdx } from '@scs/protocol/testing/enclaves/tdx.ts';
import type { Launch } from './host.ts';

export interface Processor {
  readonly runtimeClass: string;
  /** Node Feature Discovery gives this label to such a node. */
  readonly label: string;
  /** `reportData` is 64 bytes in hex. Returns the attestation agent's JSON. */
  evidence(launch: Launch, reportData: string): string;
}

const measured = (...parts: readonly (string | number)[]): string => hash('sha384', JSON.stringify(parts), 'hex');

/** Kata cuts or pads the digest to the field's length. */
const fitted = (digest: string, bytes: number): string => digest.padEnd(2 * bytes, '0').slice(0, 2 * bytes);

/** A patched EPYC Genoa. QEMU's default guest policy allows SMT. */
const GENOA = { version: 5, cpuid: '191101', policy: 0x30000n, platformInfo: 0x25n };
const GENOA_TCB = 0x581b00000000000an;
const MITIGATIONS = { launchMitigations: 0xbn, currentMitigations: 0xbn };

export const aGenoa = (): TestChip => testChip(randomBytes(64).toString('hex'), GENOA_TCB, { root: 'ARK-Genoa' });

/** Its host has no table of certificates, so a guest needs them as collateral. */
export const snpProcessor = (chip: TestChip): Processor => ({
  runtimeClass: 'kata-qemu-snp',
  label: 'feature.node.kubernetes.io/cpu-security.sev.snp.enabled',
  evidence: ({ kataVersion, processors, kernelParams, initdataDigest }, reportData) => {
    const fields = { ...GENOA, ...MITIGATIONS, reportData, hostData: fitted(initdataDigest, 32) };
    const attestation = attestSnp(chip, A_SLICE, measured(kataVersion, processors, kernelParams), fields);
    const report = randomInt(2) === 0 ? attestation.report : withOtherS(attestation.report);
    const reply = JSON.parse(attestationAgentReply({ ...attestation, report })) as object;
    return JSON.stringify({ ...reply, cert_chain: null });
  },
});

/** Offsets in the body of a quote. */
const [MRTD, MRCONFIGID, RTMR0] = [136, 184, 328];

export const tdxProcessor = (): Processor => ({
  runtimeClass: 'kata-qemu-tdx',
  label: 'feature.node.kubernetes.io/cpu-security.tdx.enabled',
  evidence: ({ kataVersion, processors, mebibytes, kernelParams, initdataDigest }, reportData) => {
    const body = {
      [MRTD]: measured('firmware', kataVersion),
      [MRCONFIGID]: fitted(initdataDigest, 48),
      [RTMR0]: measured(processors, mebibytes) + measured('kernel', kataVersion) + measured(kernelParams),
    };
    return attestationAgentReply(attestTdx(reportData, { body }));
  },
});

/**
 * A confidential VM of Azure (rules A2, A5). The processor measures only Microsoft's paravisor, whose virtual TPM
 * measures the rest:
 *
 *   PCRs and nonce <- TPM quote <- attestation key <- runtime claims <- report of SEV-SNP or TDX
 */
import * as z from 'zod';
import { fromHex, utf8 } from '../core/encoding/bytes.ts';
import { sha256Hex, sha384Hex } from '../core/encoding/hash.ts';
import { parseJsonAs } from '../core/encoding/malformed.ts';
import type { Attestation, VirtualTpm } from './attestation.ts';
import { cloudAsChip, type Guest } from './guest.ts';
import { verifyRsa } from './x509.ts';

/** An enterprise registers these as clouds, because Azure chooses the chip. */
export const AZURE_CLOUDS = { 'sev-snp': 'azure-snp', tdx: 'azure-tdx' } as const;

/**
 * These hold drivers and their settings, the boot loader, the initrd, the kernel image with the
 * root disk's digest, and what is added to it (UAPI group, "Linux TPM PCR Registry"). The others
 * differ between machines, or hold the paravisor's own firmware.
 */
const IMAGE_PCRS = [2, 3, 4, 9, 11, 12, 13];
const INITDATA_PCR = 8;

/** Lengths in hex digits. */
const PCR_DIGITS = 64;
const REPORT_DATA_DIGITS = 128;

/**
 * Captures the nonce's length, the nonce and the digest of the PCRs from the hex of a TPMS_ATTEST
 * (TPM 2.0, part 2, 10.12). Only the TPM itself can make the attestation key sign these first
 * bytes. The quote must select all 24 PCRs of SHA-256, or their values could be shifted.
 */
const QUOTE = new RegExp(
  [
    '^ff544347', // TPM_GENERATED_VALUE
    '8018', // TPM_ST_ATTEST_QUOTE
    '(?:0022)[0-9a-f]{68}', // The signer's name, of 34 bytes.
    '00([0-9a-f]{2})([0-9a-f]*)', // The nonce's length in bytes, and the nonce.
    '[0-9a-f]{50}', // The clock and the firmware's version.
    '00000001000b03ffffff', // One selection of PCRs: SHA-256, with three bytes of set bits.
    '0020([0-9a-f]{64})$', // The digest of the PCRs.
  ].join(''),
);

const parseQuote = (quote: string): { nonce: string; pcrDigest: string } | undefined => {
  const [, length = '', nonce = '', pcrDigest] = QUOTE.exec(quote) ?? [];
  const nonceFits = nonce.length === 2 * Number.parseInt(length, 16) && nonce.length <= REPORT_DATA_DIGITS;
  return pcrDigest && nonceFits ? { nonce, pcrDigest } : undefined;
};

const Claims = z.object({
  keys: z.array(z.object({ kid: z.string(), n: z.string().optional(), e: z.string().optional() })),
  'vm-configuration': z.object({ 'tpm-persisted': z.boolean().optional() }).optional(),
});

/** Checks the chain from the machine's report to the PCRs. `key` is the claims' attestation key. */
const tpmProblem = (
  machine: Guest,
  tpm: VirtualTpm,
  pcrDigest: string,
  key: { n: string; e: string },
): string | undefined => {
  if (machine.reportData !== sha256Hex(utf8(tpm.claims)).padEnd(REPORT_DATA_DIGITS, '0'))
    return "the report does not bind the paravisor's runtime claims";
  if (sha256Hex(fromHex(tpm.pcrs)) !== pcrDigest) return "the PCRs are not those of the TPM's quote";
  return verifyRsa(key, fromHex(tpm.quote), fromHex(tpm.signature))
    ? undefined
    : "the TPM's quote is not signed by the attestation key";
};

/** Returns the guest, or a sentence if the evidence can't be read. Never throws. */
export const azureGuest = (machine: Guest, kind: Attestation['kind'], tpm: VirtualTpm): Guest | string => {
  if (kind === 'simulated') return 'a simulated enclave has no virtual TPM';
  const quote = parseQuote(tpm.quote);
  if (!quote) return "the TPM's quote is no quote of all 24 PCRs of SHA-256";
  const claims = parseJsonAs(Claims, tpm.claims);
  // The attestation key is an RSA key, with the modulus n and the exponent e.
  const { n, e } = claims?.keys.find(({ kid }) => kid === 'HCLAkPub') ?? {};
  if (!n || !e) return "the paravisor's runtime claims name no attestation key";
  const pcr = (index: number): string => tpm.pcrs.slice(PCR_DIGITS * index, PCR_DIGITS * (index + 1));
  return {
    ...machine,
    technology: `${machine.technology}, under Azure's paravisor`,
    reportData: quote.nonce.padEnd(REPORT_DATA_DIGITS, '0'),
    measurement: sha384Hex(utf8(`azure ${IMAGE_PCRS.map(pcr).join(' ')}`)),
    hostData: pcr(INITDATA_PCR),
    chip: cloudAsChip(AZURE_CLOUDS[kind]),
    cloud: AZURE_CLOUDS[kind],
    paravisor: {
      measurement: machine.measurement,
      isStateless: claims?.['vm-configuration']?.['tpm-persisted'] === false,
    },
    genuine: (enclave) => machine.genuine(enclave) ?? tpmProblem(machine, tpm, quote.pcrDigest, { n, e }),
  };
};

/** Evidence like that of a confidential VM of Azure. The layouts are those of TPM 2.0, part 2. */
import { generateKeyPairSync, hash, sign } from 'node:crypto';
import type { Attestation } from '../../attestation/attestation.ts';
import { fromHex } from '../../core/encoding/bytes.ts';

const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });

export interface AzureChanges {
  readonly pcrs?: Readonly<Record<number, string>>;
  /** The digest of the initdata. */
  readonly hostData?: string;
  /** TPMS_PCR_SELECTION in hex. */
  readonly selection?: string;
  readonly configuration?: object;
}

/** `report` gives the processor's report for the paravisor's report data. */
export const attestOnAzure = (
  nonce: string,
  report: (data: string) => Attestation,
  { pcrs: changed = {}, hostData = 'aa'.repeat(32), selection = '000b03ffffff', configuration = {} }: AzureChanges = {},
): Attestation => {
  const key = { kid: 'HCLAkPub', ...publicKey.export({ format: 'jwk' }) };
  const claims = JSON.stringify({ keys: [key], 'vm-configuration': configuration, 'user-data': '00'.repeat(64) });
  const values: Record<number, string> = { 8: hash('sha256', fromHex(hostData.padStart(128, '0'))), ...changed };
  const pcrs = Array.from({ length: 24 }, (_, i) => values[i] ?? hash('sha256', `PCR ${i}`)).join('');
  const sized = (digits: string): string => (digits.length / 2).toString(16).padStart(4, '0') + digits;
  const signer = `000b${'5e'.repeat(32)}`;
  const clockAndFirmware = '01'.repeat(25);
  const selected = `00000001${selection}${sized(hash('sha256', fromHex(pcrs)))}`;
  const quote = `ff5443478018${sized(signer)}${sized(nonce)}${clockAndFirmware}${selected}`;
  return {
    ...report(hash('sha256', claims).padEnd(128, '0')),
    tpm: { claims, quote, signature: sign('sha256', fromHex(quote), privateKey).toString('hex'), pcrs },
  };
};

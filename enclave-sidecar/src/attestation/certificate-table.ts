/**
 * Parses the certificate table that a host gives its SEV-SNP guests (GHCB 2.0, section 4.1.8.1).
 * Each entry has a GUID, an offset and a length, and an entry of zeros ends the table. The
 * specification orders a GUID's bytes as printed (RFC 4122), but some hosts use UEFI's order, so
 * both are accepted.
 */
const ENTRY_BYTES = 24;
const MAX_ENTRIES = 16;
const VCEK = '63da758d-e664-4564-adc5-f4b93be8accd';
const VLEK = 'a8074bc2-a25a-483e-aae6-39c045a0b8a1';
/** The ASVK that signs a VLEK uses the same entry. */
const ASK = '4ab7b379-bbac-4fe4-a02f-05aef327c782';

const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
/** Returns a GUID's bytes in both orders, in hex. */
const guidEncodings = (guid: string): readonly string[] => {
  const printed = guid.replaceAll('-', '');
  const reversed = (from: number, to: number): string => hexOf(Buffer.from(printed.slice(from, to), 'hex').reverse());
  return [printed, reversed(0, 8) + reversed(8, 12) + reversed(12, 16) + printed.slice(16)];
};

/** Returns the DER certificates by role, omitting any that is missing or out of bounds. */
export const certificateTable = (table: Uint8Array): Partial<Record<'vcek' | 'vlek' | 'ask', Uint8Array>> => {
  const view = new DataView(table.buffer, table.byteOffset, table.byteLength);
  const found = new Map<string, Uint8Array>();
  for (let i = 0; i < MAX_ENTRIES && (i + 1) * ENTRY_BYTES <= table.length; i++) {
    const at = i * ENTRY_BYTES;
    const offset = view.getUint32(at + 16, true);
    const length = view.getUint32(at + 20, true);
    if (length === 0) break;
    if (offset + length <= table.length)
      found.set(hexOf(table.subarray(at, at + 16)), table.subarray(offset, offset + length));
  }
  const [vcek, vlek, ask] = [VCEK, VLEK, ASK].map(
    (guid) => guidEncodings(guid).flatMap((id) => found.get(id) ?? [])[0],
  );
  return { ...(vcek && { vcek }), ...(vlek && { vlek }), ...(ask && { ask }) };
};

/** The scalars of the BCS layouts that the contracts read, as hex and bigint. */
import { bcs } from '@mysten/bcs';
import { fromHex, hex } from './bytes.ts';

export const U64 = bcs.u64().transform({ input: (n: bigint) => n, output: (text) => BigInt(text) });
export const Bytes32 = bcs.fixedArray(32, bcs.u8()).transform({
  input: (text: string) => [...fromHex(text.replace(/^0x/, ''))],
  output: (bytes) => hex(Uint8Array.from(bytes)),
});
export const Address = Bytes32.transform({ input: (text: string) => text.slice(2), output: (digits) => `0x${digits}` });

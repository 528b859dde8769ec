import { parseAmdProcessor } from '@scs/protocol/governance';

/**
 * The default of `amdProcessors` in a genesis. It follows AMD-SB-3027 (microcode),
 * AMD-SB-3020 (SNP firmware and mitigation bit) and AMD-SB-3015 (alias check), as other verifiers
 * quote them. A group's file must keep giving its genesis, so later figures need a later version.
 */
export const DEFAULT_AMD_PROCESSORS = [
  '00a00f11:0xde1b000000000000:0x2:0x20', // Milan
  '00a00f12:0x471b000000000000:0x2:0x20', // Milan-X
  '00a10f11:0x561b000000000000:0x2:0x20', // Genoa
  '00a10f12:0x511b000000000000:0x2:0x20', // Genoa-X
  '00aa0f02:0x1b1b000000000000:0x2:0x20', // Bergamo and Siena
  '00b00f21:0x5100000004000000:0x1:0x0', // Turin
  '00b10f10:0x4e00000004000000:0x1:0x0', // Turin Dense
].map(parseAmdProcessor);

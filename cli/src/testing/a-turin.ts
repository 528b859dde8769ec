/** A patched Turin, and a group that accepts it. */
import type { SnpReport } from '@scs/protocol/attestation';
import { NEWEST_PROTOCOL } from '@scs/protocol/core';
import { A_SLICE, onHardware } from '@scs/protocol/testing/enclaves/hardware.ts';
import { attestSnp, testChip } from '@scs/protocol/testing/enclaves/snp-certificates.ts';
import { MEASUREMENT } from '@scs/protocol/testing/genesis.ts';

export const TURIN = testChip('c2'.repeat(8), 0x5100_0000_0403_0201n, { bits: 1536 });
const PATCHED = { version: 5, cpuid: '1a0201', launchMitigations: 1n, currentMitigations: 1n };

export const ofTurin = (fields: Partial<SnpReport> = {}, chip = TURIN) =>
  attestSnp(chip, A_SLICE, MEASUREMENT, { ...PATCHED, hostData: 'aa'.repeat(32), ...fields });

export const TURINS_GENESIS = { ...onHardware([TURIN.root], [TURIN.chipId]), protocolVersion: NEWEST_PROTOCOL };

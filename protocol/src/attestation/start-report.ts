/**
 * A start report shows that a pod's enclave would be accepted, before it has a task (rule A2). It
 * binds a nonce and no key, under a tag of its own. So no master, Vault or enclave takes it for a
 * task's attestation, and nothing can be sealed to it.
 */
import * as z from 'zod';
import { concat, fromHex, hex } from '../core/encoding/bytes.ts';
import { taggedHash } from '../core/encoding/hash.ts';
import { Attestation } from './attestation.ts';

export const START_NONCE = /^[0-9a-f]{64}$/;

/** Returns the 64 bytes of report_data in hex. The guest computes them, so a caller can't choose them. */
export const startReportData = (nonce: string): string =>
  hex(concat(taggedHash('SCS::start-report', fromHex(nonce)), new Uint8Array(32)));

/** The code becomes a condition's reason. */
const Fault = z.object({ code: z.string().regex(/^[A-Z][A-Za-z0-9]{1,62}$/), message: z.string() });

export const StartReport = z.object({
  /** Absent if the guest gave none. */
  attestation: Attestation.optional(),
  /** Why the guest gave no attestation, or else why it can't reach its Vault. No report proves this. */
  fault: Fault.optional(),
});
export type StartReport = z.infer<typeof StartReport>;

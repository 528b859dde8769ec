/**
 * The `Tee` port attests this enclave's identity (rules A1, A2, A4). Only the genesis selects its
 * kind, so a simulated chip is never used where hardware is required.
 */
import { hash } from 'node:crypto';
import {
  attestData,
  reportData,
  type Attestation,
  type EnclaveIdentity,
  type SimulatedChip,
} from '@scs/protocol/attestation';
import type { Genesis } from '@scs/protocol/governance';
import { EnclaveFault } from '../fault.ts';
import { hardwareReport, THIS_GUEST, type GuestMachine } from './hardware.ts';

export interface Tee {
  readonly kind: Genesis['enclave']['kind'];
  /** Attests arbitrary report_data, given as 64 bytes in hex. */
  report(data: string, signal?: AbortSignal): Promise<Attestation>;
  attest(identity: EnclaveIdentity, signal?: AbortSignal): Promise<Attestation>;
}

const teeOf = (kind: Tee['kind'], report: Tee['report']): Tee => ({
  kind,
  report,
  attest: (identity, signal) => report(reportData(identity), signal),
});

/** Returns the simulated launch measurement: the SHA-384 of the sidecar's bundle, in hex. */
export const simulatedMeasurement = (program: Uint8Array): string => hash('sha384', program, 'hex');

/** Throws EnclaveFault SimulationRefused unless genesis names simulated enclaves (A4). */
export const simulatedTee = (genesis: Genesis, chip: SimulatedChip, measurement: string): Tee => {
  if (genesis.enclave.kind !== 'simulated')
    throw new EnclaveFault('SimulationRefused', 'Genesis asks for hardware; this enclave does not simulate.');
  return teeOf('simulated', (data) => Promise.resolve(attestData(chip, data, measurement)));
};

/** Returns a `Tee` that is backed by hardware. */
export const hardwareTee = (settings: Pick<GuestMachine, 'collateral' | 'kind'>): Tee =>
  teeOf('hardware', (data, signal) => hardwareReport(data, { ...THIS_GUEST, ...settings }, signal));

/**
 * Fetches the guest's attestation report (rules A2, A5). It asks the kernel if this process can use
 * configfs-tsm. Kata mounts no configfs in containers, so there it asks the attestation agent of
 * Confidential Containers on the pod's loopback.
 */
import { randomUUID } from 'node:crypto';
import { access, constants, mkdir, readFile, rmdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { guestOf, type Attestation } from '@scs/protocol/attestation';
import { fromHex } from '@scs/protocol/core';
import {
  ANY_TIME,
  assembleAttestation,
  filesIn,
  parseGuestEvidence,
  unreadableEvidence,
  type RawHardwareEvidence,
} from '@scs/proto';
import { ConcurrencyLimiter, errorCode } from '@scs/runtime';
import { certificateTable } from './certificate-table.ts';
import { EnclaveFault, PassingFault } from '../fault.ts';

/**
 * One entry of configfs-tsm (Linux 6.7 and later, Documentation/ABI/testing/configfs-tsm-report).
 */
export interface TsmEntry {
  write(name: 'inblob' | 'privlevel', content: Uint8Array | string): Promise<void>;
  read(name: 'outblob' | 'auxblob' | 'provider' | 'generation'): Promise<Uint8Array>;
  remove(): Promise<void>;
}
const configfsEntry = async (root: string): Promise<TsmEntry> => {
  const folder = join(root, `scs-${randomUUID()}`);
  await mkdir(folder, { recursive: false });
  return {
    write: (name, content) => writeFile(join(folder, name), content),
    read: (name) => readFile(join(folder, name)),
    remove: () => rmdir(folder),
  };
};

const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes).trim();

/** Reads the report, and checks the generation to detect a concurrent request. */
const fromKernel = async (entry: TsmEntry, data: Uint8Array): Promise<RawHardwareEvidence> => {
  try {
    const provider = text(await entry.read('provider'));
    const snp = provider === 'sev_guest';
    if (!snp && provider !== 'tdx_guest')
      throw new EnclaveFault('TeeUnknown', 'The guest offers neither SEV-SNP nor TDX reports.');
    if (snp) await entry.write('privlevel', '0');
    await entry.write('inblob', data);
    const before = text(await entry.read('generation'));
    const raw = await entry.read('outblob');
    const table = snp ? await entry.read('auxblob') : new Uint8Array();
    if (text(await entry.read('generation')) !== before)
      throw new PassingFault('ReportUnavailable', 'Another report was asked for meanwhile.');
    return { raw, certificates: Object.values(certificateTable(table)) };
  } catch (error) {
    if (error instanceof EnclaveFault) throw error;
    throw new PassingFault('ReportUnavailable', `The guest's kernel made no report (${errorCode(error)}).`);
  } finally {
    await entry.remove();
  }
};

/**
 * The agent gives its device 50 seconds, and then answers 500. With a shorter timeout, the next
 * request would meet a device that is still busy.
 */
const AGENT_TIMEOUT_MS = 60_000;
const ofAgent = (what: string): string => `The guest has no configfs-tsm, and its attestation agent ${what}.`;

const askAgent = async (address: string, data: Uint8Array): Promise<string> => {
  // Send only the first half if the rest is zeros, because a TPM's nonce may be shorter than 64
  // bytes. The agent pads the data with zeros again.
  const short = data.subarray(32).some(Boolean) ? data : data.subarray(0, 32);
  const url = `${address}/aa/evidence?runtime_data=${Buffer.from(short).toString('base64url')}&encoding=base64`;
  const timeout = AbortSignal.timeout(AGENT_TIMEOUT_MS);
  const { status, body } = await fetch(url, { redirect: 'error', signal: timeout })
    .then(async (answer) => ({ status: answer.status, body: await answer.text() }))
    .catch(() => {
      throw timeout.aborted
        ? new PassingFault('ReportUnavailable', ofAgent(`made no report in ${AGENT_TIMEOUT_MS / 1000} s`))
        : new PassingFault(
            'TeeUnknown',
            ofAgent('does not answer: runtimeClassName must name a confidential runtime of Kata'),
          );
    });
  if (status === 404)
    throw new EnclaveFault(
      'TeeUnknown',
      ofAgent("serves no evidence: set hardware.initdata, and let Kata's enable_annotations list kernel_params"),
    );
  // The agent answers 500 to any error of the device, also to a busy one.
  if (status !== 200) throw new PassingFault('ReportUnavailable', ofAgent(`answers ${status} (${body.slice(0, 200)})`));
  return body;
};
const fromAgent = async (address: string, data: Uint8Array): Promise<RawHardwareEvidence> => {
  const evidence = parseGuestEvidence(await askAgent(address, data));
  if (!evidence) throw new EnclaveFault('TeeUnknown', ofAgent('gives evidence of neither SEV-SNP nor TDX'));
  return evidence;
};

/**
 * A guest makes one report at a time, in up to three seconds, and Azure's TPM fails under two at
 * once. So the tasks of a warm pod queue here, and each one's timeout starts with its turn.
 */
const device = new ConcurrencyLimiter(1);

export interface GuestMachine {
  /** Resolves to undefined if this process can't use configfs-tsm. */
  readonly openEntry: () => Promise<TsmEntry | undefined>;
  /** The URL of the attestation agent. */
  readonly agent: string;
  /**
   * The folder with the vendor's certificates and other files that verify a report. It is read for
   * each report, because Intel's files get renewed.
   */
  readonly collateral: string;
  /** If set, a report of any other technology is rejected. */
  readonly kind?: 'sev-snp' | 'tdx' | undefined;
}
const TSM = '/sys/kernel/config/tsm/report';
export const THIS_GUEST: Pick<GuestMachine, 'openEntry' | 'agent'> = {
  openEntry: () =>
    access(TSM, constants.W_OK).then(
      () => configfsEntry(TSM),
      () => undefined,
    ),
  agent: 'http://127.0.0.1:8006',
};

/** Returns the evidence as the guest gives it, for `kubectl symphony group attest check`. */
export const rawEvidence = (
  { openEntry, agent }: Pick<GuestMachine, 'openEntry' | 'agent'>,
  data: Uint8Array,
): Promise<Uint8Array | string> =>
  device.run(async () => {
    const entry = await openEntry();
    return entry ? (await fromKernel(entry, data)).raw : askAgent(agent, data);
  });

/**
 * Returns the guest's attestation of `data`. `data` is the report_data, 64 bytes in hex. A request
 * whose `signal` has aborted by its turn leaves the device to the next. Throws EnclaveFault, or the
 * signal's reason.
 */
export const hardwareReport = async (
  data: string,
  { openEntry, agent, collateral, kind }: GuestMachine,
  signal?: AbortSignal,
): Promise<Attestation> => {
  const evidence = await device.run(async () => {
    signal?.throwIfAborted();
    const entry = await openEntry();
    return entry ? fromKernel(entry, fromHex(data)) : fromAgent(agent, fromHex(data));
  });
  // The folder is optional, because some hosts give the certificates to their guests. The masters
  // report any that are missing.
  const attestation = assembleAttestation(evidence, await filesIn(collateral).catch(() => []));
  if (!attestation) {
    const message = `The guest gave ${unreadableEvidence(evidence.raw)}.`;
    // A host whose quoting service is restarting gives empty quotes too.
    throw evidence.raw.length === 0
      ? new PassingFault('ReportUnavailable', message)
      : new EnclaveFault('TeeUnknown', message);
  }
  if (kind && attestation.kind !== kind)
    throw new EnclaveFault('TeeUnknown', `The guest reports ${attestation.kind}, not ${kind}.`);
  const guest = guestOf(attestation, ANY_TIME);
  if (typeof guest !== 'string' && guest.reportData !== data)
    throw new EnclaveFault('AttestationInvalid', 'The guest gave a report for other data.');
  return attestation;
};

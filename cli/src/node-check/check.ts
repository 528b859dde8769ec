/** `attest check FILE` judges a report that somebody has fetched (rules A2, A5). */
import { readFile, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Genesis } from '@scs/protocol/governance';
import {
  assembleAttestation,
  filesIn,
  MAX_FILE_BYTES,
  parseGuestEvidence,
  unreadableEvidence,
  type RawHardwareEvidence,
} from '@scs/proto';
import { fileReadError, readText, ScsError, UsageError } from '@scs/client/core';
import { hasGenesisOption, tryFindGenesis } from '@scs/client/cluster';
import type { Invocation } from '../shell/command.ts';
import { openRequestWarnings } from '../hardware/agent-policy.ts';
import { evidenceInRecord } from './check-record.ts';
import { readGroupRules } from './group-rules.ts';
import { hostDataOf } from '../hardware/initdata.ts';
import { judgeMachine, needsGroup, type Machine } from './judge-machine.ts';
import { printAdvice, printFindings, printGuest, requirePassed } from './print-check.ts';

/** Reads a guest's evidence, a bare report, or the file of a check. */
const readEvidence = async (path: string): Promise<RawHardwareEvidence> => {
  try {
    // A file that is too large is no report. Without any byte, it would count as an empty quote.
    const raw = (await stat(path)).size > MAX_FILE_BYTES ? Buffer.alloc(1) : await readFile(path);
    return parseGuestEvidence(raw.toString()) ?? evidenceInRecord(raw.toString()) ?? { raw, certificates: [] };
  } catch (cause) {
    throw fileReadError(cause, path, 'a report or a quote');
  }
};

export const timeOf = ({ text, now }: Invocation<'at'>): number => {
  const at = text('at') ?? now().toISOString();
  if (!/^\d{4}-/.test(at) || Number.isNaN(Date.parse(at)))
    throw new UsageError('--at is written as 2026-01-01 or 2026-01-01T12:00:00Z.');
  return Date.parse(at);
};

export const readCollateral = (folder: string): Promise<readonly Uint8Array[]> =>
  filesIn(folder).catch((cause: unknown) => Promise.reject(fileReadError(cause, folder, 'a folder of collateral')));

/** Returns the named or remembered genesis. A remembered pilot is no reason to refuse a check. Throws ScsError. */
export const hardwareGenesis = async (invocation: Invocation): Promise<Genesis | undefined> => {
  const genesis = hasGenesisOption(invocation) ? await tryFindGenesis(invocation) : undefined;
  if (genesis?.enclave.kind !== 'simulated') return genesis;
  const named = invocation.text('genesis');
  if (named !== undefined) throw new ScsError('AttestationInvalid', `${named} names simulated enclaves only.`);
  return undefined;
};

/** Prints all checks, and then throws ScsError if any failed. Without a genesis, a new group's objections only warn. */
export const checkFile = async (
  path: string,
  invocation: Invocation<'collateral' | 'at' | 'initdata'>,
): Promise<void> => {
  const time = timeOf(invocation);
  const folder = invocation.text('collateral') ?? dirname(path);
  const initdata = invocation.text('initdata');
  const evidence = await readEvidence(path);
  const files = await readCollateral(folder);
  // The file may be from a machine that is not yet in the remembered group, or from another group.
  const genesis = invocation.text('genesis') === undefined ? undefined : await hardwareGenesis(invocation);
  const attestation = assembleAttestation(evidence, files, time);
  if (!attestation) throw new ScsError('AttestationInvalid', `${path} is ${unreadableEvidence(evidence.raw)}.`);
  const group = genesis && (await readGroupRules(invocation, genesis));
  const hostData = initdata === undefined ? undefined : await hostDataOf(initdata);
  const machine: Machine = { attestation, time, folder, files, group, hostData };
  const judgement = judgeMachine(machine);
  if (typeof judgement === 'string') throw new ScsError('AttestationInvalid', `${path}: ${judgement}.`);

  printGuest(invocation, machine, judgement);
  printFindings(invocation, judgement.findings);
  printAdvice(invocation, machine, judgement);
  if (initdata !== undefined)
    for (const warning of openRequestWarnings(await readText(initdata, 'initdata in TOML'), initdata))
      invocation.err(`Warning: ${warning}`);
  requirePassed(judgement.findings.filter((finding) => group !== undefined || !needsGroup(finding, attestation)));
  if (judgement.findings.some(({ problem }) => problem !== undefined))
    invocation.err(
      'Warning: A new group with the default policy would refuse this enclave. Give --genesis FILE to check it against your group.',
    );
};

/** The file that `attest check --node` writes for a bug report. */
import * as z from 'zod';
import { Attestation } from '@scs/protocol/attestation';
import { fromHex, parseJsonAs, utf8 } from '@scs/protocol/core';
import type { RawHardwareEvidence } from '@scs/proto';
import type { AgentConfig } from '@scs/operator/check-pod';
import { VERSION } from '../shell/version.ts';
import type { Finding } from './judge-machine.ts';
import type { GuestRun } from './run-guest.ts';

export const REVEALS =
  "the chip's ID, which identifies the machine; its firmware and measurement; the node's name and software versions; the images with their registry; and Kubernetes' messages about the pod, which can have names and addresses. It has no key, password or record.";

export interface NodeCheck {
  readonly time: number;
  readonly config: AgentConfig;
  readonly run: GuestRun;
  /** With the collateral by which it was judged. */
  readonly attestation: Attestation | undefined;
  readonly policy: string;
  readonly findings: readonly Finding[];
  readonly warnings: readonly string[];
}

/** Each field is chosen by name, because a pod's variables can hold a proxy's password. */
export const checkRecord = ({ time, config, run, attestation, policy, findings, warnings }: NodeCheck): string => {
  const { conditions, initContainerStatuses = [], containerStatuses = [] } = run.pod?.status ?? {};
  const containers = [...initContainerStatuses, ...containerStatuses];
  const record = {
    reveals: `This file reveals ${REVEALS}`,
    plugin: VERSION,
    time: new Date(time).toISOString(),
    policy,
    findings,
    warnings,
    node: run.node,
    runtimeClass: config.runtimeClass,
    images: [config.images.sidecar, config.images.executor],
    resources: run.pod?.spec?.resources,
    conditions,
    containers: containers.map(({ name, state, lastState }) => ({ name, state, lastState })),
    events: run.events,
    attestation,
    evidence: run.evidence,
  };
  return `${JSON.stringify(record, null, 2)}\n`;
};

/** Takes an attestation apart, so that it can be assembled with other collateral. */
export const evidenceOf = ({ report, collateral, tpm }: Attestation): RawHardwareEvidence => ({
  raw: fromHex(report),
  certificates: collateral.map((part) => utf8(part)),
  ...(tpm && { tpm }),
});

export const evidenceInRecord = (text: string): RawHardwareEvidence | undefined => {
  const record = parseJsonAs(z.object({ attestation: Attestation }), text);
  return record && evidenceOf(record.attestation);
};

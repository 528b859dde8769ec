/** Makes a pod's start report: an attestation of the caller's nonce, and one call to the pod's Vault. */
import { startReportData, type Attestation, type StartReport } from '@scs/protocol/attestation';
import {
  authoritiesFor,
  clientCredentials,
  enterpriseIdentity,
  grpcClient,
  ownEnterprise,
  VaultNode,
} from '@scs/proto';
import { AGAIN, realClock, retry } from '@scs/runtime';
import { readGenesis, readTls, type Environment } from '../config.ts';
import { EnclaveFault, faultOf, PassingFault } from '../fault.ts';
import type { Tee } from './tee.ts';

type VaultAccess = Pick<Environment, 'SCS_VAULT_ADDRESS' | 'SCS_GENESIS' | 'SCS_TLS'>;

const VAULT_TIMEOUT_MS = 10_000;
/** Cilium's balancer rewrites the host's sockets, and a guest has its own (kata-containers issue 13381). */
const VAULT_ADVICE =
  "Under Cilium, set socketLB.hostNamespaceOnly=true, because a guest reaches no Service otherwise. Else check the chart's networkPolicy.dns.";

/** Connects as a slice does. Throws EnclaveFault. */
const reachVault = async (address: string, { SCS_GENESIS, SCS_TLS }: VaultAccess): Promise<void> => {
  const tls = readTls(SCS_TLS);
  const authorities = authoritiesFor(readGenesis(SCS_GENESIS).genesis, tls);
  const credentials = clientCredentials(tls, authorities, enterpriseIdentity(ownEnterprise(tls) ?? ''));
  const vault = grpcClient(VaultNode, address, credentials);
  try {
    // For a task that it doesn't know, the Vault changes nothing and answers with a constant.
    await vault.sizeSlice({ task: '' }, { timeoutMs: VAULT_TIMEOUT_MS });
  } catch (cause) {
    const why = cause instanceof Error ? cause.message.slice(0, 160) : 'no answer';
    throw new EnclaveFault('VaultUnreachable', `The guest can't reach ${address} (${why}). ${VAULT_ADVICE}`);
  } finally {
    vault.close();
  }
};

/** A task's enclave tries again after a passing fault, so one such fault is no verdict. */
const MAX_ATTEMPTS = 3;
const PAUSE_MS = 500;

const attestNonce = (tee: Pick<Tee, 'report'>, nonce: string): Promise<Attestation> =>
  retry({ clock: realClock, delayMs: () => PAUSE_MS }, (attempt) =>
    tee.report(startReportData(nonce)).catch((error: unknown) => {
      if (error instanceof PassingFault && attempt < MAX_ATTEMPTS) return AGAIN;
      throw error;
    }),
  );

/** Never throws. */
export const makeStartReport = async (
  tee: Pick<Tee, 'report'>,
  access: VaultAccess,
  nonce: string,
): Promise<StartReport> => {
  const report: StartReport = {};
  try {
    report.attestation = await attestNonce(tee, nonce);
    if (access.SCS_VAULT_ADDRESS !== undefined) await reachVault(access.SCS_VAULT_ADDRESS, access);
  } catch (error) {
    report.fault = faultOf(error);
  }
  return report;
};

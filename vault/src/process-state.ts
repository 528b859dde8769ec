/**
 * The state of the serving process, as its probes report it. The probes answer before the store is
 * open, so each service is undefined here until the start has built it.
 */
import type { PayoutsReport } from '@scs/protocol/resources';
import { parseHostPort } from '@scs/runtime';
import type { VaultHealthStatus } from './grpc-server.ts';
import { startHealth, type VaultProbes } from './health.ts';
import { Liveness } from './liveness.ts';
import type { SourceLoader } from './loading.ts';
import type { Maintenance } from './maintenance.ts';
import type { Catalogues } from './masters/catalogues.ts';
import type { AcceptedTerms } from './permissions/accepted-terms.ts';
import type { Approvals } from './permissions/approvals.ts';
import type { DeclaredAccess } from './permissions/declared-access.ts';
import { IMPORTING, SERVING, STOPPING, summaryOf } from './readiness.ts';
import type { VaultStore } from './store/vault-store.ts';
import type { TaskFollower } from './tasks/follower.ts';
import type { UseLog } from './uses/use-log.ts';

export class ProcessState {
  /** Aborts when the store breaks and must be opened again. */
  readonly broken = new AbortController();
  /** Aborts when the process is told to stop, or the store breaks. */
  readonly ending: AbortSignal;
  readonly #offeredTables: readonly string[];

  readiness: VaultHealthStatus = { ready: false, reason: 'Opening', message: "the Vault's file is being opened" };
  /** False while the Vault waits for its first records. */
  hasServed = false;
  /** Set while imports that a restore lost have not returned. */
  missingImports: VaultHealthStatus | undefined;
  /** Whether the manifest's size band had room at the start. */
  hasRoomInBand: boolean | undefined;
  payouts: PayoutsReport | undefined;

  store: VaultStore | undefined;
  maintenance: Maintenance | undefined;
  catalogues: Catalogues | undefined;
  terms: AcceptedTerms | undefined;
  approvals: Approvals | undefined;
  access: DeclaredAccess | undefined;
  uses: UseLog | undefined;
  sources: SourceLoader | undefined;
  follower: TaskFollower | undefined;

  constructor(offeredTables: readonly string[], stop: AbortSignal) {
    this.#offeredTables = offeredTables;
    this.ending = AbortSignal.any([stop, this.broken.signal]);
  }

  health(): VaultHealthStatus {
    if (this.ending.aborted) return STOPPING;
    if (this.readiness !== SERVING) return this.readiness;
    const sourcesProblem = this.sources?.problem ?? (this.hasServed ? undefined : IMPORTING);
    const problems = [
      this.missingImports,
      this.catalogues?.problemWith(this.#offeredTables),
      sourcesProblem,
      this.maintenance?.failure,
      this.access?.problem,
    ];
    return { ...summaryOf(problems), ready: this.hasServed };
  }
}

/** Serves the probes and metrics of `state` at `address:port`. */
export const startProbes = (listen: string, state: ProcessState): Promise<VaultProbes> => {
  const liveness = new Liveness({
    now: () => Date.now(),
    loopsAt: () => state.follower?.progressAt ?? Date.now(),
    turn: () => state.store?.database.currentWrite,
  });
  return startHealth({
    ...parseHostPort(listen),
    health: () => state.health(),
    isAlive: () => liveness.isAlive(),
    sources: () => state.sources?.report?.sources ?? [],
    waitingRequests: () => state.approvals?.waiting ?? 0,
    suspendedSubmitters: () => state.store?.suspensions.submitters.length ?? 0,
    isChangeWaiting: () => state.catalogues?.waiting !== undefined,
    isPolicyWaiting: () => state.terms?.waitingPolicy !== undefined,
    isErasureWaiting: () => state.maintenance?.isErasureWaiting === true,
    logDifferences: () => state.uses?.differences ?? 0,
  });
};

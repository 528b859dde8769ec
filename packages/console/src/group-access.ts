import type { TlsFiles } from '@scs/proto';
import type { FoundGenesis, KubeAccess, Ledger } from '@scs/client/cluster';
import type { ConsoleApi, HealthStatus, TaskName } from './api.ts';
import type { ShownVault } from './shown-vault.ts';

export interface MasterEndpoints {
  readonly addresses: readonly string[];
  readonly tls: TlsFiles;
}

interface Objection {
  /** The name of the Challenge. */
  readonly name: string;
  readonly reason: string;
  readonly vault: string | undefined;
  readonly maxBond: string;
  readonly disclose: boolean;
}

/** The port to what the client lacks: health, money and challenges. Its calls throw ScsError. */
export interface GroupAccess {
  /** The masters' namespace. */
  readonly systemNamespace: string;
  /** Undefined unless the user named the masters' public ports. */
  readonly masterEndpoints: (() => Promise<MasterEndpoints>) | undefined;
  mastersHealth(kube: KubeAccess): Promise<HealthStatus[]>;
  settlementAlarms(kube: KubeAccess): Promise<HealthStatus[]>;
  vaultHealth(vault: ShownVault): HealthStatus;
  openChain(kube: KubeAccess): Promise<{ readonly ledger: Ledger; readonly found: FoundGenesis }>;
  account(ledger: Ledger, address: string): Promise<ReturnType<ConsoleApi['account']>>;
  /** Returns once the challenge is open. */
  challenge(task: TaskName, objection: Objection): Promise<void>;
}

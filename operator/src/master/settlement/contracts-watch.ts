/**
 * Checks the published contracts once, and then watches for a recovery (G7, N9). A new group waits
 * for a passed check. A running group only gets a warning, because stopping would save no money.
 */
import type { Registry } from 'prom-client';
import { contractFaults, openRecoveryText, unsafeContractsText, type ContractReport } from '@scs/proto';
import type { RecoveryActivity } from '@scs/proto/aptos';
import { errorFields, monotonic, type Clock, type Logger } from '@scs/runtime';
import { instrumentsOf } from '../../kube/metrics.ts';

export interface PublishedContracts {
  check(): Promise<ContractReport>;
  recovery(): Promise<RecoveryActivity>;
}
interface ContractsWatchOptions {
  readonly contracts: PublishedContracts;
  /** Returns true until this master has a decided block. */
  readonly isNew: () => boolean;
  readonly isIdle: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

const EVERY_MS = { waiting: 1_000, inUse: 10_000, idle: 180_000 };

export class ContractsWatch {
  readonly #options: ContractsWatchOptions;
  #report: ContractReport | undefined;
  #recovery: RecoveryActivity | undefined;

  constructor(options: ContractsWatchOptions) {
    this.#options = options;
  }

  /** Returns 0 unless a recovery is open. */
  recoveryRipensAt(): number {
    return this.#recovery?.open?.ripensAt ?? 0;
  }

  mayStart(): boolean {
    return this.#report?.faults.length === 0 || !this.#options.isNew();
  }

  /** Returns why this master must not propose or sign a block. */
  hold(): { readonly code: string; readonly message: string } | undefined {
    if (this.#recovery?.open?.stopsMasters)
      return { code: 'RecoveryOpen', message: 'Nothing is decided during a recovery.' };
    if (this.mayStart()) return undefined;
    return this.#report
      ? { code: 'ContractsUnsafe', message: unsafeContractsText(this.#report.faults) }
      : { code: 'ContractsUnchecked', message: 'A new group decides nothing until it has checked its contracts.' };
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    let readAt = -Infinity;
    while (!signal.aborted) {
      if (monotonic(clock) - readAt >= this.#intervalMs()) {
        await this.read();
        readAt = monotonic(clock);
      }
      await clock.sleep(EVERY_MS.waiting, signal);
    }
  }

  #intervalMs(): number {
    if (!this.#report && this.#options.isNew()) return EVERY_MS.waiting;
    return this.#options.isIdle() && !this.#recovery?.open ? EVERY_MS.idle : EVERY_MS.inUse;
  }

  /** Keeps the last findings if the node does not answer. */
  async read(): Promise<void> {
    const warn = (thrown: unknown): void =>
      this.#options.logger.warn(errorFields(thrown), 'the contracts could not be read');
    if (!this.#report) await this.#check().catch(warn);
    if (this.#report || !this.#options.isNew()) await this.#readRecovery().catch(warn);
  }

  async #check(): Promise<void> {
    const { contracts, logger } = this.#options;
    this.#report = await contracts.check();
    const { faults } = this.#report;
    if (faults.length > 0) logger.warn({ code: 'ContractsUnsafe' }, unsafeContractsText(faults));
  }

  async #readRecovery(): Promise<void> {
    const { open, rotations } = await this.#options.contracts.recovery();
    if (open && open.ripensAt !== this.recoveryRipensAt())
      this.#options.logger.warn({ code: 'RecoveryOpen' }, openRecoveryText(open.ripensAt));
    this.#recovery = { open, rotations };
  }

  publishTo(registry: Registry): void {
    const { gauge } = instrumentsOf(registry);
    gauge(
      'scs_recovery_ripens_timestamp_seconds',
      'When the open recovery can be completed; 0 without one.',
      [],
      (series) => series.set(this.recoveryRipensAt()),
    );
    gauge(
      'scs_recovery_key_rotations',
      'How often the recovery keys have changed; -1 before it was read.',
      [],
      (series) => series.set(this.#recovery?.rotations ?? -1),
    );
    gauge('scs_contracts_edition', 'Edition of the contracts; 0 until they are checked.', [], (series) =>
      series.set(this.#report?.edition ?? 0),
    );
    gauge(
      'scs_contracts_code_compared',
      "1 if the contracts' code was compared with the releases' builds.",
      [],
      (series) => series.set(this.#report?.isCodeCompared ? 1 : 0),
    );
    gauge('scs_contracts_fault', '1 for each check that the contracts fail.', ['fault'], (series) => {
      for (const fault of contractFaults) series.set({ fault }, this.#report?.faults.includes(fault) ? 1 : 0);
    });
  }
}

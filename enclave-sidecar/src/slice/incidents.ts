/**
 * Tells the Vault when work on its records fails, or overruns its padded time (rule B4;
 * docs/design/side-channels.md, "Suspension after a failure"). Either could reveal something about a record, so the
 * Vault may suspend the submitter. The report goes out before the slice ends or releases, and so before the submitter
 * can act on the incident.
 */
import { hostname } from 'node:os';
import { CPU_OVERRUN } from '@scs/protocol/rules';
import { MastersUnavailable, type GrpcClient, type VaultNode } from '@scs/proto';
import { AGAIN, errorCode, retry } from '@scs/runtime';
import { withBackoff } from '../back-off.ts';
import { EnclaveFault, faultOf } from '../fault.ts';
import type { EnclaveSession } from '../session.ts';
import { VaultFault } from './sealed-input.ts';
import type { WorkObserver } from './work-queue.ts';

/**
 * Failures that are not reported, because no condition on a record decides them. If the work itself
 * causes a timeout, it is reported as an overrun.
 */
const HARMLESS: ReadonlySet<string> = new Set([
  'ColumnMissing',
  'ColumnTypeUnfit',
  'ExecutorTimeout',
  'ModelUnfit',
  'PlanUnfit',
  'ProgramRefused',
  'ScratchFull',
  'VaultFaulty',
]);
const CALL_OPTIONS = { timeoutMs: 5_000 };

type Port = Pick<GrpcClient<typeof VaultNode>, 'reportWork' | 'reportIncident'>;

export class IncidentReporter implements WorkObserver {
  readonly #session: EnclaveSession;
  readonly #port: Port;
  readonly #lead: string;
  /** Whether the executor has begun to read records. Earlier failures are not reported. */
  #hasRead = false;

  /** `lead` is the seal key of the slice's certified enclave. */
  constructor(session: EnclaveSession, port: Port, lead = '') {
    this.#lead = lead;
    this.#session = session;
    this.#port = port;
  }

  /** Tells the Vault that the executor has taken work, and begins to read records. */
  onTaken(): void {
    const { role, task } = this.#session;
    // A review reports nothing. It repeats work that has succeeded, and parties other than the
    // submitter can ask for it.
    if (role === 'review') return;
    this.#hasRead = true;
    // A failed call is ignored. An unreachable Vault releases nothing either, and the call is
    // repeated for the next range.
    this.#port.reportWork({ task, pod: hostname(), lead: this.#lead }, CALL_OPTIONS).catch(() => undefined);
  }

  onOverrun(): Promise<void> {
    return this.#report(CPU_OVERRUN);
  }

  async onError(error: unknown): Promise<void> {
    const isHarmless =
      error instanceof EnclaveFault
        ? error instanceof VaultFault || HARMLESS.has(error.code)
        : error instanceof MastersUnavailable || this.#session.signal.aborted;
    if (!isHarmless) await this.#report(faultOf(error).code);
  }

  /** The call ignores the session's signal, so that cancelling the task does not stop it. */
  async #report(code: string): Promise<void> {
    if (!this.#hasRead) return;
    const { task, signal, log } = this.#session;
    return retry(withBackoff(this.#session), async () => {
      try {
        await this.#port.reportIncident({ task, code, lead: this.#lead }, CALL_OPTIONS);
        return undefined;
      } catch (error) {
        log.warn({ incident: code, code: errorCode(error) }, 'the Vault did not take the report of an incident');
        if (signal.aborted) return undefined;
      }
      return AGAIN;
    });
  }
}

/**
 * Judges a master's health from its replica, the register and its peers:
 * - A condition says why it is not taking part normally.
 * - A warning is a problem that the other two masters make up for.
 * - The standing says whether it has caught up, and whether the group can decide.
 */
import { monotonic, type Clock, type Logger } from '@scs/runtime';
import { type MasterCondition, conditionForSyncState, conditionOf } from './condition.ts';
import type { PeerMonitor } from './peer-monitor.ts';
import type { Peer } from './peers.ts';
import type { OrderRegister } from './register.ts';
import type { RegisterWatch } from './register-watch.ts';
import type { Replica } from './replica.ts';
import { nextStanding, STARTING, type Standing } from './standing.ts';
import type { SyncState } from './sync/sync-state.ts';

interface LogHealthOptions {
  readonly replica: Pick<Replica, 'height' | 'parent'>;
  readonly register: OrderRegister;
  readonly watch: RegisterWatch;
  readonly peers: readonly Peer[];
  readonly peerMonitor: PeerMonitor;
  readonly syncState: () => SyncState | undefined;
  /** Returns a condition that the log's main loop has met. It goes before all others. */
  readonly ownFault: () => MasterCondition | undefined;
  /** It counts as a warning, so that the master stays ready and can tell Vaults the reason. */
  readonly hold: () => MasterCondition | undefined;
  /** Called when `isCurrent` or `isReadOnly` of the standing changes. */
  readonly onStanding?: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Log and register differ for a moment at every block. */
const OUT_OF_STEP_MS = 3_000;

export class LogHealth {
  readonly #options: LogHealthOptions;
  #standing = STARTING;
  #loggedCode: string | undefined;
  /** When the register last showed this master's last block, on the monotonic clock. */
  #levelAt = -Infinity;

  constructor(options: LogHealthOptions) {
    this.#options = options;
  }

  condition(): MasterCondition | undefined {
    const { replica, register, watch, peerMonitor, syncState, ownFault } = this.#options;
    const fault = ownFault();
    if (fault) return fault;
    // A register that is on no chain has a diagnosis of its own, in place of a chain node's.
    const { diagnosis } = register;
    const chainNodeFault = diagnosis ? undefined : watch.condition();
    if (chainNodeFault) return chainNodeFault;
    if (peerMonitor.allUnreachable())
      return conditionOf('PeersAway', 'No other master was heard for seconds; alone this one decides nothing.');
    if (diagnosis) return diagnosis.condition({ height: replica.height(), block: replica.parent() });
    // During a recovery, the register may show a thief's blocks.
    return this.#options.hold() ? undefined : conditionForSyncState(syncState());
  }

  warning(): MasterCondition | undefined {
    const { hold, watch, peerMonitor } = this.#options;
    return hold() ?? watch.warning() ?? peerMonitor.clockWarning();
  }

  standing(): Standing {
    return this.#standing;
  }

  /** Whether the register has just shown this master's last block. After a restore, a condition takes longer to show. */
  isInStep(): boolean {
    const { syncState, clock } = this.#options;
    return syncState() === 'level' || monotonic(clock) - this.#levelAt < OUT_OF_STEP_MS;
  }

  /** Returns the code that this master reports to its peers. It is empty if all is well. */
  ownCode(): string {
    const problem = this.condition() ?? this.warning();
    if (problem) return problem.code;
    return this.#standing.isCurrent ? '' : 'MasterBehind';
  }

  /** Logs the condition or warning if its code is new. */
  logCondition(): void {
    const problem = this.condition() ?? this.warning();
    if (problem && problem.code !== this.#loggedCode)
      this.#options.logger.warn({ code: problem.code }, problem.message);
    this.#loggedCode = problem?.code;
  }

  trackStanding(): void {
    const { peerMonitor, clock, onStanding, syncState } = this.#options;
    if (syncState() === 'level') this.#levelAt = monotonic(clock);
    const before = this.#standing;
    const codes = [this.ownCode(), ...peerMonitor.codes()];
    const after = nextStanding(before, { lag: this.#lag(), codes, nowMs: monotonic(clock) });
    this.#standing = after;
    if (before.isCurrent !== after.isCurrent || before.isReadOnly !== after.isReadOnly) onStanding?.();
  }

  /**
   * How many blocks this master is behind the register or a peer, or undefined if that is unknown.
   * Peers may lag too, so their heights suffice only while the register gives no valid reading.
   */
  #lag(): number | undefined {
    const { replica, watch, peers, peerMonitor } = this.#options;
    const hearsPeer = peerMonitor.hasHeard() && !peerMonitor.allUnreachable();
    const isHeld = this.#options.hold() !== undefined;
    const syncState = isHeld ? undefined : this.#options.syncState();
    const isKnown = watch.condition() || isHeld ? hearsPeer : syncState !== undefined;
    if (!isKnown || syncState === 'replaced') return undefined;
    const heights = peers.map(({ index }) => peerMonitor.heightOf(index));
    const isRegisterAhead = syncState === 'next' || syncState === 'behind';
    if (isRegisterAhead) heights.push(watch.latest()!.head!.height);
    return Math.max(0, ...heights.map((height) => Number(height - replica.height())));
  }
}

/** Tracks the other two masters' heights and links, and forwards commands to them. */
import { MASTERS, type Certificate } from '@scs/protocol/core';
import type { Command } from '@scs/protocol/log';
import {
  describeLink,
  errorFields,
  HEARD,
  linkStateOf,
  monotonic,
  type Clock,
  type LinkState,
  type Logger,
  type MasterLink,
} from '@scs/runtime';
import { bytesOfCommand } from './blocks/command-bytes.ts';
import { type MasterCondition, conditionOf } from './condition.ts';
import { linkFaultOf } from './link-fault.ts';
import type { Peer, PeerTip } from './peers.ts';

export interface PeerMonitorOptions {
  readonly index: number;
  readonly peers: readonly Peer[];
  readonly clock: Clock;
  readonly logger: Logger;
  /** The allowed clock skew (T5). */
  readonly clockBoundMs: () => number;
  /** Returns whether a certificate is valid. */
  readonly holds: (certificate: Certificate) => boolean;
  /** Called when a peer reports a greater height than before. */
  readonly onAhead: () => void;
}

/** A peer's answer to the last poll. */
export interface PeerReport {
  readonly height: bigint;
  /** The code that the peer gave for itself. It is empty if all is well. */
  readonly condition: string;
  /** The least by which its clock leads ours, negative if it lags. It is 0 within the bound. */
  readonly clockSkewMs: number;
}

const POLL_MS = 2_000;
const UNREACHABLE_MS = 8_000;
const BATCH_MS = 2;
/** The most commands and bytes in one message. */
const MAX_MESSAGE = { commands: 1_000, bytes: 8 * 1024 * 1024 } as const;

/**
 * Returns the least by which our clock leads a peer's, negative if it lags. The peer read its clock
 * between request and reply, so only a time outside that span counts. A slow reply adds no skew.
 */
const provenLeadMs = (askedAt: number, peerTime: number, answeredAt: number): number =>
  Math.max(0, askedAt - peerTime) + Math.min(0, answeredAt - peerTime);

/** A peer may send any list, so only its first word on each other seat counts. */
const linksReportedBy = (from: number, reported: PeerTip['links']): MasterLink[] =>
  Array.from({ length: MASTERS }, (_, to) => to).flatMap((to) => {
    const link = reported.find((one) => one.to === to);
    return link && to !== from ? { from, to, state: linkStateOf(link.state) } : [];
  });

export class PeerMonitor {
  readonly #options: PeerMonitorOptions;
  readonly #heights = new Map<number, bigint>();
  /** The minimum lead of this master's clock over each peer's. It is negative if it lags. */
  readonly #leadsMs = new Map<number, number>();
  readonly #conditions = new Map<number, string>();
  /** The outcome of the last poll of each peer. */
  readonly #linkStates = new Map<number, LinkState>();
  readonly #peersLinks = new Map<number, readonly MasterLink[]>();
  readonly #outbox: Command[] = [];
  readonly #startedAt: number;
  #heardAt: number | undefined;

  constructor(options: PeerMonitorOptions) {
    this.#options = options;
    this.#startedAt = monotonic(options.clock);
  }

  /** Returns the peer's last height that a certificate proved, or 0 if there is none. */
  heightOf(index: number): bigint {
    return this.#heights.get(index) ?? 0n;
  }
  /** Returns the peers that are beyond `height`, highest first. */
  ahead(height: bigint): readonly Peer[] {
    return this.#options.peers
      .filter(({ index }) => this.heightOf(index) > height)
      .toSorted((a, b) => Number(this.heightOf(b.index) - this.heightOf(a.index)));
  }
  /** Returns whether neither peer has answered for several seconds. */
  allUnreachable(): boolean {
    return monotonic(this.#options.clock) - (this.#heardAt ?? this.#startedAt) > UNREACHABLE_MS;
  }
  /** Returns whether a peer has answered since the start. */
  hasHeard(): boolean {
    return this.#heardAt !== undefined;
  }
  /** Returns the condition of each peer that answered its last poll. */
  codes(): Iterable<string> {
    return this.#conditions.values();
  }
  /** Returns undefined if the peer did not answer its last poll. */
  reportOf(index: number): PeerReport | undefined {
    const condition = this.#conditions.get(index);
    if (condition === undefined) return undefined;
    const ownLeadMs = this.#leadsMs.get(index) ?? 0;
    const clockSkewMs = Math.abs(ownLeadMs) > this.#options.clockBoundMs() ? -ownLeadMs : 0;
    return { height: this.heightOf(index), condition, clockSkewMs };
  }
  ownLinks(): MasterLink[] {
    const { index: from, peers } = this.#options;
    return peers.map(({ index: to }) => ({ from, to, state: this.#linkStates.get(to) ?? 'not_asked' }));
  }
  /** Returns this master's links, and those of each peer that answered its last poll. */
  links(): MasterLink[] {
    return [...this.ownLinks(), ...[...this.#peersLinks.values()].flat()];
  }
  /** Warns if this master's clock is off in the same direction from every reachable peer's (T5). */
  clockWarning(): MasterCondition | undefined {
    const leads = [...this.#leadsMs.values()];
    const ahead = Math.min(...leads);
    const behind = -Math.max(...leads);
    if (leads.length === 0 || Math.max(ahead, behind) <= this.#options.clockBoundMs()) return undefined;
    const off = ahead > 0 ? `${ahead} ms ahead of` : `${behind} ms behind`;
    return conditionOf('ClockWrong', `The clock of this master is at least ${off} those of the masters that it hears.`);
  }

  async run(signal: AbortSignal): Promise<void> {
    await Promise.all(this.#options.peers.map((peer) => this.#poll(peer, signal)));
  }
  async #poll(peer: Peer, signal: AbortSignal): Promise<void> {
    const { clock, holds, onAhead } = this.#options;
    while (!signal.aborted) {
      try {
        const askedAt = clock.now();
        const { certificate, time, condition, links } = await peer.last();
        this.#leadsMs.set(peer.index, provenLeadMs(askedAt, time, clock.now()));
        this.#heardAt = monotonic(clock);
        this.#conditions.set(peer.index, condition);
        this.#peersLinks.set(peer.index, linksReportedBy(peer.index, links));
        this.#markHeard(peer.index);
        const height = certificate && holds(certificate) ? certificate.head.height : 0n;
        const before = this.heightOf(peer.index);
        this.#heights.set(peer.index, height);
        if (height > before) onAhead();
      } catch (error) {
        this.#heights.delete(peer.index); // The peer is unreachable until the next poll succeeds.
        this.#leadsMs.delete(peer.index);
        this.#conditions.delete(peer.index);
        this.#peersLinks.delete(peer.index);
        if (!signal.aborted) this.#markUnheard(peer.index, error);
      }
      await clock.sleep(POLL_MS, signal);
    }
  }
  #markHeard(peer: number): void {
    if (this.#linkStates.get(peer) !== HEARD) this.#options.logger.info({ peer }, 'a peer answers');
    this.#linkStates.set(peer, HEARD);
  }
  /** Logs the whole error when its cause changes, because only the cause's name leaves this master. */
  #markUnheard(to: number, error: unknown): void {
    const { index: from, logger } = this.#options;
    const { message } = errorFields(error);
    const state = linkFaultOf(message);
    if (this.#linkStates.get(to) !== state)
      logger.warn({ peer: to, error: message }, describeLink({ from, to, state }));
    this.#linkStates.set(to, state);
  }

  /** Batches commands briefly, because under load one call per command would cost too much. */
  forwardSoon(command: Command): void {
    this.#outbox.push(command);
    if (this.#outbox.length === 1)
      void this.#options.clock.sleep(BATCH_MS).then(() => this.forward(this.#outbox.splice(0)));
  }
  forward(commands: readonly Command[]): void {
    let batch: Uint8Array[] = [];
    let size = 0;
    for (const bytes of commands.map(bytesOfCommand)) {
      if (batch.length >= MAX_MESSAGE.commands || size + bytes.length > MAX_MESSAGE.bytes) {
        this.#sendToPeers(batch);
        batch = [];
        size = 0;
      }
      batch.push(bytes);
      size += bytes.length;
    }
    this.#sendToPeers(batch);
  }
  #sendToPeers(batch: readonly Uint8Array[]): void {
    if (batch.length === 0) return;
    // A failure is harmless, because waiting commands are forwarded again.
    for (const peer of this.#options.peers) void peer.bring(batch).catch(() => {});
  }
}

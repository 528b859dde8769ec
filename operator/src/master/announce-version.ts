/** Announces the newest protocol version that this build supports, whenever it changes (X4). */
import { NEWEST_PROTOCOL, signStatement } from '@scs/protocol/core';
import type { Command, State } from '@scs/protocol/log';
import { errorFields, type Clock, type Logger } from '@scs/runtime';
import type { CommandOutcome } from './log/log.ts';

export interface AnnouncementOptions {
  readonly genesisDigest: string;
  readonly index: number;
  /** The seed of the durable key, in hex. */
  readonly seed: string;
  readonly state: () => State;
  readonly propose: (command: Command) => Promise<CommandOutcome>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly newest?: number;
}
const EVERY_MS = 3_000;

/** Returns the announcement, or undefined if it is already in the log. */
export const announcement = (o: AnnouncementOptions): Command | undefined => {
  const { genesisDigest, index, seed, newest = NEWEST_PROTOCOL } = o;
  const last = o.state().get('version', String(index));
  if (last?.newest === newest) return undefined;
  const statement = { master: index, newest, sequence: (last?.sequence ?? 0) + 1 };
  return {
    type: 'version.announce',
    statement,
    signature: signStatement(seed, 'version.announce', genesisDigest, statement),
  };
};

/** Runs until the signal aborts. */
export const keepAnnounced = async (o: AnnouncementOptions, signal: AbortSignal): Promise<void> => {
  while (!signal.aborted) {
    await o.clock.sleep(EVERY_MS, signal);
    const command = signal.aborted ? undefined : announcement(o);
    if (!command) continue;
    try {
      const decision = await o.propose(command);
      if (decision.ok) o.logger.info({}, 'the version of the protocol that this build carries is announced');
      else o.logger.info({ code: decision.code }, 'the announcement of the protocol version was not confirmed');
    } catch (error) {
      o.logger.warn(errorFields(error), 'the version that this build carries could not be announced');
    }
  }
};

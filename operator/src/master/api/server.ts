/** The Masters service (port 7444) for agents, Vaults and sidecars. Mutual TLS identifies them. */
import type { UntypedServiceImplementation } from '@grpc/grpc-js';
import { leafToWire, Masters } from '@scs/proto';
import { hex } from '@scs/protocol/core';
import { encodeSuccession, piecesToSend, type Command, type Succession } from '@scs/protocol/log';
import { itemOf } from '@scs/protocol/rules';
import { errorCode } from '@scs/runtime';
import { viewNow, type CertifiedView, type ArchiveBatches } from '../forgetting/archive-batches.ts';
import { commandOfBytes } from '../log/blocks/command-bytes.ts';
import type { AnchoredLog } from '../log/anchored-log.ts';
import type { Log } from '../log/log.ts';
import { involvesEnterprise, type TaskIndex } from '../task-index.ts';
import { proposeOrAccuse } from './accuse.ts';
import type { Blobs } from './blobs.ts';
import { inFlightLimiter } from './in-flight.ts';
import { denied, invalid, notFound, resourceExhausted, unavailableError } from './call-error.ts';
import { speaksFor } from './speaks-for.ts';
import { implement, type CallContext } from './serve.ts';
import type { TaskStreams } from './task-streams.ts';

/** The commands that enterprises may submit. Masters derive all others themselves. */
const fromEnterprises: ReadonlySet<Command['type']> = new Set([
  'vault.register',
  'vault.remove',
  'agent.appoint',
  'vault.answer',
  'vault.return',
  'vault.journal',
  'enclave.ready',
  'slice.release',
  'vault.dividends',
  'parse.batch',
  'set.report',
  'review.replayed',
  'aggregate.evidence',
  // These carry two masters' approvals, so anybody may submit them (G5).
  'budget.replenish',
  'catalogue.change',
  'version.activate',
  'proposal.vote',
  'master.replace',
  'replacement.withdraw',
]);

/** Each caller gets a quarter of the waiting commands at most (log/waiting-commands.ts). */
const CALLER_QUOTA = { calls: 1_250, bytes: 16 * 1024 * 1024 } as const;

/** Decodes a submitted command and checks its type. Throws CallError. */
export const parseSubmittedCommand = (bytes: Uint8Array): Command => {
  let command: Command;
  try {
    command = commandOfBytes(bytes);
  } catch (error) {
    throw invalid(`not a command: ${error instanceof Error ? error.message.slice(0, 300) : 'malformed'}`);
  }
  if (!fromEnterprises.has(command.type)) throw denied(`${command.type} comes from the masters' own reading`);
  return command;
};

/** Returns the enterprise that an identity names, or undefined for a master. */
const enterpriseOf = (identity: string): string | undefined =>
  /^scs:\/\/enterprise\/(0x[0-9a-f]{64})$/.exec(identity)?.[1];

const requireEnterprise = (identity: string): string => {
  const address = enterpriseOf(identity);
  if (!address) throw denied('only enterprises store and read blobs here');
  return address;
};

/** Matches the state's keys that belong to one task, and captures its uid. */
const TASK_KEY = /^(?:task|envelope|piece)\/([^/]+)/;
const MAX_KEY_LENGTH = 256;

/** Throws CallError unless the caller may read the key. Masters may read all. */
const requireReadAccess = (identity: string, key: string, view: CertifiedView): void => {
  const enterprise = enterpriseOf(identity);
  // Marks are keyed digests of shop receipts. Enterprises have the key, and so could test whether a
  // receipt is among them (K4).
  if (enterprise && key.startsWith('index/marks/')) throw denied('only masters read the marks of receipts');
  const uid = TASK_KEY.exec(key)?.[1];
  const record = uid === undefined ? undefined : view.state().get('task', uid);
  if (enterprise && record && !involvesEnterprise(record, enterprise)) throw denied('you have no part in that task');
};

export interface MastersApi {
  readonly log: Log & Pick<AnchoredLog, 'isReadOnly'>;
  /** In seconds of chain time, or 0 unless a recovery is open. */
  readonly recoveryRipensAt?: () => number;
  readonly archiveBatches: Pick<ArchiveBatches, 'recall'>;
  readonly tasks: TaskIndex;
  readonly blobs: Blobs;
  readonly streams: TaskStreams;
  readonly index: number;
  readonly genesis: string;
  /** Returns the history of the masters since genesis. */
  readonly links: () => Succession;
  /** Returns whether both other masters are unreachable. */
  readonly isAlone: () => boolean;
}

export const mastersService = (
  { log, archiveBatches, tasks, blobs, streams, index, genesis, links, isAlone, recoveryRipensAt }: MastersApi,
  context: CallContext,
): UntypedServiceImplementation => {
  /** Returns the state with the key's item, from the archive if it is forgotten (T9). */
  const viewWith = (key: string): Promise<CertifiedView> =>
    archiveBatches.recall(viewNow(log), [itemOf(key) ?? key]).catch((error: unknown) => {
      throw unavailableError(`the archive does not give ${key} now: ${errorCode(error)}`);
    });
  const reserveQuota = inFlightLimiter(CALLER_QUOTA);
  return implement(Masters, context, (identity) => identity, {
    submit: async ({ command: bytes }, identity) => {
      const command = parseSubmittedCommand(bytes);
      const caller = enterpriseOf(identity);
      if (caller && !speaksFor(caller, command, (uid) => tasks.record(uid)))
        throw denied('that is for another enterprise to say');
      if (isAlone()) return { code: 'Unavailable', message: 'this master hears no other' };
      const releaseQuota = reserveQuota(identity, bytes.length);
      if (!releaseQuota) throw resourceExhausted('too many commands of yours wait already');
      try {
        const decision = await proposeOrAccuse(log, command);
        // Log the refusal, which names the measurement to allow. Under Kata's policy an enclave has
        // no log.
        if (!decision.ok && decision.code === 'AttestationInvalid')
          context.logger.warn({ caller: identity, code: decision.code }, decision.message);
        return decision.ok ? { height: decision.height } : { code: decision.code, message: decision.message };
      } finally {
        releaseQuota();
      }
    },
    getLeaf: async ({ key, reading = {}, known }, identity) => {
      if (key.length > MAX_KEY_LENGTH) throw invalid('no such key');
      const view = await viewWith(key);
      requireReadAccess(identity, key, view);
      const leaf = view.leaf(key);
      if (!leaf) throw notFound(key);
      // A task over many Vaults is stored in pieces, and `reading` selects among them. `known` has
      // the digests of the lists that the caller holds already.
      const pieces = key.startsWith('task/')
        ? piecesToSend(view.state(), key.slice('task/'.length), reading, known)
        : [];
      return leafToWire({ ...leaf, pieces });
    },
    watchTasks: (call, identity) => streams.open(call, identity, enterpriseOf(identity)),
    putBlob: async ({ task, name, blob }, identity) => ({
      digest: await blobs.put(requireEnterprise(identity), task, name, blob),
    }),
    getBlob: async ({ task, name }, identity) => {
      const blob = await blobs.get(requireEnterprise(identity), task, name);
      if (!blob) throw notFound(name);
      return { blob };
    },
    status: () => ({
      master: index,
      height: log.height(),
      stateRoot: hex(log.state().root()),
      leader: log.isPrimary(),
      genesis,
      readOnly: log.isReadOnly(),
      recoveryRipensAt: BigInt(recoveryRipensAt?.() ?? 0),
    }),
    succession: () => ({
      links: encodeSuccession(links()),
    }),
  });
};

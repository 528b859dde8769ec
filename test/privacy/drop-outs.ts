/**
 * Runs a task of shared noise in the masters' rules while Vaults drop out (B9, M3;
 * docs/design/noise.md, "Shared noise"). The observer is an aggregator with a broken enclave, which also has the keys
 * of the colluders' slices. It keeps each message of the sidecar's, even one that it reports as missing.
 */
import { hash } from 'node:crypto';
import { decodeCanonical } from '@scs/protocol/core';
import { maskingMs, maskTerms } from '@scs/protocol/rules';
import {
  addMasked,
  MaskedOutputMessage,
  setDigest,
  shareKeys,
  ShareKeysMessage,
  unmask,
  type Addend,
  type TaskRecord,
} from '@scs/protocol/task';
import {
  outputOf,
  removeCommand,
  reportCommand,
  sliceEvidence,
  sliceReadyCommand,
} from '@scs/protocol/testing/statements.ts';
import type { TaskBuilder } from '@scs/protocol/testing/task.ts';
import type { World } from '@scs/protocol/testing/world.ts';
import type { EnclaveKeys } from '@scs/enclave-sidecar/internal/keys.ts';
import { buildAggregatorMessage } from '@scs/enclave-sidecar/internal/slice/aggregator-message.ts';

export const dropOuts = [
  'refuse',
  'never answer',
  'get no pod',
  'are removed',
  'never release',
  'have not released when the task is deleted',
  'are reported as silent',
  'are reported as misfits',
  'are reported once the set is closed',
  'restart, and are reported under the next aggregator',
] as const;
export type DropOut = (typeof dropOuts)[number];

/** The builders' seal keys are no X25519 keys, so a hash of two stands for their secret. */
const secretOf = (one: string, other: string): Uint8Array => hash('sha256', [one, other].toSorted().join(), 'buffer');
const keysOf = (sealKey: string): EnclaveKeys => ({
  signKey: '',
  sealKey,
  sign: () => '0'.repeat(128),
  sealPrivateKey: () => '',
  secretWith: (other) => secretOf(sealKey, other),
  wipe: () => undefined,
});

/** The message that the slice of `vault` sends under this record, if any. */
export const messageOf = (world: World, record: TaskRecord, vault: string): Uint8Array | undefined => {
  const { sealKey } = record.maskSet!.members.find((member) => member.vault === vault)!;
  const payload = { output: outputOf(record, vault), evidence: sliceEvidence(world, record, vault) };
  return buildAggregatorMessage(record, payload, { keys: keysOf(sealKey), genesisDigest: world.genesisDigest });
};

class Observer {
  /** The Vaults of each sum that it could open. */
  readonly opened = new Set<string>();
  readonly #addends = new Map<number, readonly Addend[]>();
  readonly #seen = new Set<string>();
  readonly #world: World;
  readonly #colluders: readonly string[];

  constructor(world: World, colluders: readonly string[]) {
    this.#world = world;
    this.#colluders = colluders;
  }

  look(record: TaskRecord): void {
    const { maskSet: set } = record;
    if (!set || record.state !== 'dispatched' || !record.aggregatorEnclave) return;
    if (this.#seen.size === this.#seen.add(`${set.number} ${set.stage}`).size) return;
    const messages = set.members.map(({ vault }) => decodeCanonical(messageOf(this.#world, record, vault)!));
    if (set.stage !== 'closed') {
      const payloads = messages.map((message) => MaskedOutputMessage.parse(message).payload);
      const addends = payloads.map(({ masked, evidence }) => ({ masked, output: evidence.evidence.outputCommitment }));
      this.#addends.set(set.number, addends);
    }
    const keys = set.members.flatMap(({ vault, sealKey }, index): [number, readonly string[]][] => {
      if (set.stage === 'closed') return [[index, ShareKeysMessage.parse(messages[index])]];
      const secrets = set.members.map((other) => secretOf(sealKey, other.sealKey));
      return this.#colluders.includes(vault)
        ? [[index, shareKeys({ set: setDigest(record, set), index, secrets })]]
        : [];
    });
    const addends = this.#addends.get(set.number)!;
    const added = addMasked(addends, outputOf(record, '').cells.length, maskTerms(set));
    if (added.kind !== 'added') throw new Error(`the masks of honest slices are ${added.kind}`);
    if (set.stage === 'fixed' || unmask(added.sum, addends, new Map(keys))?.kind === 'added')
      this.opened.add(set.members.map(({ vault }) => vault).join());
  }
}

export interface Opened {
  /** The Vaults of each sum that the observer could open. */
  readonly sums: readonly (readonly string[])[];
  readonly record: TaskRecord;
}

/** `victims` drop out in that way, as far as the rules let them. */
export const openedSums = (
  world: World,
  task: TaskBuilder,
  { how, victims, colluders }: { how: DropOut; victims: readonly string[]; colluders: readonly string[] },
): Opened => {
  const uid = world.submit(task);
  const { policy } = world.genesis;
  const observer = new Observer(world, colluders);
  const isIn = (state: string): boolean => world.task(uid).state === state;
  const stayers = (state: 'asked' | 'reserved' | 'ready', ...ways: readonly DropOut[]): string[] =>
    world.vaultsIn(uid, state).filter((vault) => !ways.includes(how) || !victims.includes(vault));
  const report = (finding: Parameters<typeof reportCommand>[2]): void => {
    if (!isIn('dispatched')) return;
    observer.look(world.task(uid));
    world.propose(reportCommand(world, world.task(uid), finding));
    observer.look(world.task(uid));
  };

  world.answer(uid, stayers('asked', 'refuse', 'never answer'));
  if (how === 'refuse') for (const vault of victims) world.refuse(uid, vault);
  if (how === 'never answer') world.advance(policy.windows.answerMs + 1000);
  if (isIn('dispatched')) {
    world.aggregatorReady(uid);
    world.ready(uid, stayers('reserved', 'get no pod'));
    world.release(uid, stayers('ready', 'are removed', 'never release', 'have not released when the task is deleted'));
    if (how === 'are removed') world.block(...victims.map((vault) => removeCommand(world, vault)));
    if (how === 'have not released when the task is deleted') world.block({ type: 'task.cancel', uid });
    while (isIn('dispatched') && !world.task(uid).survivors) world.advance(policy.windows.aggregatorReplaceMs / 2);
  }
  if (how === 'are reported once the set is closed') report({ kind: 'complete' });
  if (how === 'restart, and are reported under the next aggregator') {
    observer.look(world.task(uid));
    world.block(...victims.map((vault) => sliceReadyCommand(world, world.task(uid), vault, 1)));
    observer.look(world.task(uid));
    world.advance(policy.windows.aggregatorReplaceMs + 1000);
    world.aggregatorReady(uid);
  }
  // One at a time, so that each set differs from the one before by a single Vault.
  for (const vault of how.includes('reported') ? victims : []) {
    const isSilent = how === 'are reported as silent';
    if (isSilent) world.time += maskingMs(policy);
    report({ kind: 'drop', code: isSilent ? 'OutputMissing' : 'OutputMisfit', vaults: [vault] });
  }
  report({ kind: 'complete' });
  return { sums: [...observer.opened].map((vaults) => vaults.split(',')), record: world.task(uid) };
};

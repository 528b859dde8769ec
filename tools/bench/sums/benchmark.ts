/**
 * Times a secure sum (rule M3), beside Flower's SecAgg+ on the same numbers. Ten slices commit to
 * their outputs and mask them. An aggregator adds them and proves the sum, and the submitter checks
 * that proof.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import * as z from 'zod';
import {
  addBlinded,
  addMasked,
  addPoints,
  commitTo,
  IDENTITY_POINT,
  maskOutput,
  openingOf,
  proveOpening,
  shareKeys,
  unmask,
  verifyOpening,
  zeros,
} from '@scs/protocol/task';
import { generateKeys, type EnclaveKeys } from '../../../enclave-sidecar/src/keys.ts';
import { python3 } from '../../scripts/host/interpreter.ts';
import { run } from '../../scripts/host/run.ts';
import { LEFT_OUT, median, milliseconds, times } from '../figures.ts';
import { processorMs } from '../machine.ts';
import { installPythonPackages } from '../python.ts';
import type { BenchReport } from '../report.ts';

const FLOWER = 'flwr==1.47.0';
const SLICES = 10;
/**
 * The slices form a set, in which each pair shares a mask that cancels in the sum. An open set may
 * still lose members, so each slice also adds its `own` mask, which a majority can remove.
 * `itemized` would add a commitment to each pair's mask.
 */
const OPEN_SET_TERMS = { own: true, itemized: false };

const timed = <T>(work: () => T): { value: T; ms: number } => {
  const start = processorMs();
  const value = work();
  return { value, ms: processorMs() - start };
};
const random = (): string => randomBytes(32).toString('hex');
/** Repeatable signed numbers of 20 bits, which two primes scatter. */
const numbersOf = (slice: number, length: number): bigint[] =>
  Array.from({ length }, (_, i) => BigInt(((i * 7919 + slice * 104_729) % 2 ** 20) - 2 ** 19));

/** An output's numbers, with the random value that hides them in their commitment. */
type BlindedVector = ReturnType<typeof openingOf>;

interface SliceMessage {
  /** The commitment to the slice's output. */
  readonly output: string;
  readonly masked: ReturnType<typeof maskOutput>;
  /** The keys to this slice's share of every slice's own mask. */
  readonly keys: string[];
}

interface ProvenSum {
  readonly claim: Parameters<typeof proveOpening>[0];
  readonly opening: ReturnType<typeof proveOpening>;
}

const maskInSlices = (
  enclaves: readonly EnclaveKeys[],
  outputs: readonly BlindedVector[],
  set: string,
): SliceMessage[] =>
  enclaves.map((keys, index) => {
    const member = { set, index, secrets: enclaves.map(({ sealKey }) => keys.secretWith(sealKey)) };
    return {
      output: commitTo(outputs[index]!),
      masked: maskOutput(outputs[index]!, member, OPEN_SET_TERMS),
      keys: shareKeys(member),
    };
  });

const addAndProve = (sent: readonly SliceMessage[], length: number): ProvenSum => {
  const masked = addMasked(sent, length, OPEN_SET_TERMS);
  assert(masked.kind === 'added');
  const keysByHolder = new Map(sent.map(({ keys }, holder) => [holder, keys]));
  const unmasked = unmask(masked.sum, sent, keysByHolder);
  assert(unmasked?.kind === 'added');
  const claim = { commitment: addPoints(sent.map(({ output }) => output))!, shown: unmasked.sum.numbers };
  return { claim, opening: proveOpening(claim, unmasked.sum) };
};

const verifySum = (sent: readonly SliceMessage[], { claim, opening }: ProvenSum): boolean => {
  const masksCancel = addPoints(sent.map(({ masked }) => masked.masks)) === IDENTITY_POINT;
  return masksCancel && verifyOpening(claim, opening);
};

/** The CPU time of each party in milliseconds, and of all parties together. */
type RoundTimes = Record<'slice' | 'aggregator' | 'check' | 'all', number>;

const timeRound = async (length: number): Promise<RoundTimes> => {
  const enclaves = await Promise.all(Array.from({ length: SLICES }, generateKeys));
  const outputs = enclaves.map((_, slice) => openingOf({ cells: numbersOf(slice, length), nonce: random() }));
  const set = random();
  const sent = timed(() => maskInSlices(enclaves, outputs, set));
  const proven = timed(() => addAndProve(sent.value, length));
  const verified = timed(() => verifySum(sent.value, proven.value));
  assert(verified.value);
  assert.deepEqual(proven.value.claim.shown, outputs.reduce(addBlinded).numbers);
  return { slice: sent.ms / SLICES, aggregator: proven.ms, check: verified.ms, all: sent.ms + proven.ms + verified.ms };
};

const medianRound = async (length: number, runs: number): Promise<RoundTimes> => {
  const rounds: RoundTimes[] = [];
  while (rounds.length < runs) rounds.push(await timeRound(length));
  return rounds.toSorted((a, b) => a.all - b.all)[Math.floor(runs / 2)]!;
};

const flower = async (length: number, runs: number): Promise<number> => {
  const script = [join(import.meta.dirname, 'flower.py'), ...[SLICES, length, runs].map(String)];
  const text = await run('env', [`PYTHONPATH=${await installPythonPackages(FLOWER)}`, python3(), ...script], {
    timeoutMs: 600_000,
  });
  return median(z.array(z.number()).parse(JSON.parse(text)));
};

export const sums = async (lengths: readonly number[], repeats: number, hasPeers: boolean): Promise<BenchReport> => {
  const rows: string[][] = [];
  // A commitment derives the curve's generators that it lacks, and the process keeps them. So the
  // set-up for a length includes that of the lengths before.
  let setupMs = 0;
  for (const length of lengths) {
    const name = length.toLocaleString('en-US');
    process.stderr.write(`adding ${SLICES} outputs of ${name} numbers\n`);
    const runs = length > 1000 ? 1 : repeats;
    const flowerMs = hasPeers ? await flower(length, runs) : undefined;
    setupMs += timed(() => commitTo(zeros(length))).ms;
    const { slice, aggregator, check, all } = await medianRound(length, runs);
    rows.push([
      name,
      ...[slice, aggregator, check, all].map(milliseconds),
      ...(flowerMs === undefined ? [LEFT_OUT, ''] : [milliseconds(flowerMs), times(all, flowerMs)]),
      milliseconds(setupMs),
    ]);
  }
  const rounds = repeats === 1 ? 'one round' : `${repeats} rounds`;
  return {
    name: 'sums',
    work: [
      `${SLICES} slices agree on keys, commit to numbers of 20 bits, and mask them for an open set. The aggregator adds, checks, unmasks and proves, and the submitter checks the proof. Flower (${FLOWER}) runs its SecAgg+ workflow on the same numbers with the same threshold, and proves nothing. Both run in one process, without network, signatures or seals around their messages. Times are CPU time: the median of ${rounds}, and one round above 1,000 numbers.`,
    ],
    tables: [
      {
        head: ['numbers', 'a slice', 'aggregator', 'check', 'all together', 'Flower', 'ratio', 'set-up of a process'],
        rows,
      },
    ],
  };
};

/**
 * Ten outputs committed, masked, added and proven (M3), beside Flower's SecAgg+ on the same
 * numbers.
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
import { generateKeys } from '../../../enclave-sidecar/src/keys.ts';
import { run } from '../../scripts/host/run.ts';
import { LEFT_OUT, median, milliseconds, times } from '../figures.ts';
import { processorMs } from '../machine.ts';
import { installPythonPackages } from '../python.ts';
import type { BenchReport } from '../report.ts';

const FLOWER = 'flwr==1.42.0';
const SLICES = 10;
const OPEN = { own: true, itemized: false };

const timed = <T>(work: () => T): readonly [T, number] => {
  const start = processorMs();
  return [work(), processorMs() - start];
};
const random = (): string => randomBytes(32).toString('hex');
/** Repeatable signed numbers of 20 bits, which two primes scatter. */
const numbersOf = (slice: number, length: number): bigint[] =>
  Array.from({ length }, (_, i) => BigInt(((i * 7919 + slice * 104_729) % 2 ** 20) - 2 ** 19));

/** Runs one masked sum, and returns the CPU time of each party. */
const ours = async (length: number) => {
  const enclaves = await Promise.all(Array.from({ length: SLICES }, generateKeys));
  const outputs = enclaves.map((_, slice) => openingOf({ cells: numbersOf(slice, length), nonce: random() }));
  const set = random();
  const [sent, slices] = timed(() =>
    enclaves.map((keys, index) => {
      const member = { set, index, secrets: enclaves.map(({ sealKey }) => keys.secretWith(sealKey)) };
      return {
        output: commitTo(outputs[index]!),
        masked: maskOutput(outputs[index]!, member, OPEN),
        keys: shareKeys(member),
      };
    }),
  );
  const [{ claim, opening }, aggregator] = timed(() => {
    const masked = addMasked(sent, length, OPEN);
    assert(masked.kind === 'added');
    const bare = unmask(masked.sum, sent, new Map(sent.map(({ keys }, holder) => [holder, keys])));
    assert(bare?.kind === 'added');
    const whole = { commitment: addPoints(sent.map(({ output }) => output))!, shown: bare.sum.numbers };
    return { claim: whole, opening: proveOpening(whole, bare.sum) };
  });
  const [fits, check] = timed(
    () => addPoints(sent.map(({ masked }) => masked.masks)) === IDENTITY_POINT && verifyOpening(claim, opening),
  );
  assert(fits);
  assert.deepEqual(claim.shown, outputs.reduce(addBlinded).numbers);
  return { slice: slices / SLICES, aggregator, check, all: slices + aggregator + check };
};

const flower = async (length: number, runs: number): Promise<number> => {
  const script = [join(import.meta.dirname, 'flower.py'), ...[SLICES, length, runs].map(String)];
  const text = await run('env', [`PYTHONPATH=${await installPythonPackages(FLOWER)}`, 'python3', ...script], {
    timeoutMs: 600_000,
  });
  return median(z.array(z.number()).parse(JSON.parse(text)));
};

export const sums = async (lengths: readonly number[], repeats: number, hasPeers: boolean): Promise<BenchReport> => {
  const rows: string[][] = [];
  // Generators are kept, so each length adds to those of the one before.
  let generators = 0;
  for (const length of lengths) {
    const name = length.toLocaleString('en-US');
    process.stderr.write(`adding ${SLICES} outputs of ${name} numbers\n`);
    const runs = length > 1000 ? 1 : repeats;
    const theirs = hasPeers ? await flower(length, runs) : undefined;
    generators += timed(() => commitTo(zeros(length)))[1];
    const rounds = [];
    while (rounds.length < runs) rounds.push(await ours(length));
    const { slice, aggregator, check, all } = rounds.toSorted((a, b) => a.all - b.all)[runs >> 1]!;
    rows.push([
      name,
      ...[slice, aggregator, check, all].map(milliseconds),
      ...(theirs === undefined ? [LEFT_OUT, ''] : [milliseconds(theirs), times(all, theirs)]),
      milliseconds(generators),
    ]);
  }
  return {
    name: 'sums',
    work: [
      `${SLICES} slices agree on keys, commit to numbers of 20 bits, and mask them for an open set. The aggregator adds, checks, unmasks and proves, and the submitter checks the proof. Flower (${FLOWER}) runs its SecAgg+ workflow on the same numbers with the same threshold, and proves nothing. Both run in one process, without network, signatures or seals around their messages. Times are CPU time: the median of five rounds, and one round of the longest.`,
    ],
    tables: [
      {
        head: ['numbers', 'a slice', 'aggregator', 'check', 'all together', 'Flower', 'ratio', 'set-up of a process'],
        rows,
      },
    ],
  };
};

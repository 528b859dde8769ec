/**
 * One process of the benchmark of joins: an executor, a slice's sidecar or the joiner. Files stand
 * in for the socket and the bucket between them. It prints a `StepReport`.
 */
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { outputSize, rowLayout } from '@scs/protocol/sql';
import { joinRowBytes, joinSizeClass, pseudonymRanges, SubjectSet, type JoinSideSize } from '@scs/protocol/task';
import { liftPlan, membersOf, resolvedJoin } from '@scs/protocol/testing/sql/sql-join.ts';
import { partialShapes, rowPooling, subjectsParquet } from '@scs/proto';
import { allowHeapToDouble } from '@scs/runtime';
import { hashedInto } from '@scs/enclave-sidecar/internal/join/binding.ts';
import { joinSides } from '@scs/enclave-sidecar/internal/join/join-sides.ts';
import { pseudonymousRanges } from '@scs/enclave-sidecar/internal/join/pseudonyms.ts';
import { openPart, sealedParts } from '@scs/enclave-sidecar/internal/join/sealed-parts.ts';
import { SubjectRows } from '@scs/enclave-sidecar/internal/join/subject-rows.ts';
import { PlanRunner } from '@scs/executor';
import { EXECUTOR_V8_FLAGS } from '@scs/executor/internal/machine.ts';
import { aJoinPlan } from '@scs/executor/testing/join-plans.ts';
import { processorMs } from '../machine.ts';

export interface Step {
  readonly role: 'executor' | 'sidecar' | 'joiner';
  readonly side: number;
  readonly folder: string;
  readonly people: number;
  /** The subjects of each range of a snapshot. */
  readonly perRange: number;
  /** The days of purchases that a row carries. */
  readonly days: number;
}
export interface StepReport {
  readonly processorMs: number;
  readonly peakBytes: number;
  readonly numbers: readonly string[];
}

/** The default limits of an executor. */
const LIMITS = { memoryBytes: 512 * 2 ** 20, timeoutMs: 600_000 };
/** The number of people in the default policy's largest size band (a Vault's public size). */
const BAND = 2 ** 20;
const PSEUDONYM_KEY = new Uint8Array(32).fill(7);

const { role, side, folder, people, perRange, days } = JSON.parse(process.argv[2]!) as Step;
const plan = resolvedJoin(liftPlan(days));
const ranges = Array.from({ length: Math.ceil(people / perRange) }, (_, range) => range);
const subjectsOf = (range: number): Uint32Array =>
  new Uint32Array(Math.min(perRange, people - range * perRange)).map((_, i) => range * perRange + i);
const fileOf = (kind: string, joinSide: number, index: number): string => join(folder, `${joinSide}-${index}.${kind}`);
const sealKeyOf = (joinSide: number): Uint8Array => PSEUDONYM_KEY.with(0, joinSide);
const sizeOf = (joinSide: number): JoinSideSize => ({
  sizeClass: joinSizeClass(people),
  ranges: pseudonymRanges(Math.min(people, BAND)),
  fields: rowLayout(plan, joinSide).length,
});

/** Turns each range of this side's records into rows for the join. */
const executor = async (): Promise<void> => {
  setFlagsFromString(EXECUTOR_V8_FLAGS);
  const runner = new PlanRunner(1);
  for (const range of ranges) {
    const files = { snapshot: fileOf('parquet', side, range), eligible: fileOf('eligible', side, range) };
    writeFileSync(files.eligible, subjectsParquet(subjectsOf(range)));
    const outcome = await runner.run(
      { ...aJoinPlan(plan, plan.sides[side]!.domain), recordCap: 100_000 },
      files,
      LIMITS,
    );
    if (!outcome.ok) throw new Error(outcome.fault.message);
    writeFileSync(fileOf('rows', side, range), outcome.value.features!);
  }
};

/** Commits to the executor's rows, gives them pseudonyms, pads them, and seals them in parts. */
const sidecar = (): void => {
  const size = sizeOf(side);
  const rows = new SubjectRows(joinRowBytes(size.fields));
  for (const range of ranges) rows.add(range, subjectsOf(range), readFileSync(fileOf('rows', side, range)));
  const everybody = SubjectSet.fromBytes(new Uint8Array(Math.ceil(people / 8)).fill(0xff));
  rows.keep(everybody);
  // Only the cost of the hashes matters here.
  rows.digest();
  const padded = pseudonymousRanges(rows.ranges, PSEUDONYM_KEY, size, rowPooling(partialShapes(plan, side)));
  const hashed = hashedInto(createHash('sha256'), padded);
  let index = 0;
  for (const part of sealedParts(hashed, sealKeyOf(side), size)) writeFileSync(fileOf('sealed', side, index++), part);
};

/** Opens the parts of both sides, and joins them without noise. */
const joiner = (): Promise<bigint[]> =>
  joinSides(
    plan,
    membersOf(plan).map((member, joinSide) => ({
      ...member,
      size: sizeOf(joinSide),
      hash: createHash('sha256'),
      noise: Array.from({ length: outputSize(plan) }, () => 0n),
      read: async (part) => openPart(sealKeyOf(joinSide), part, await readFile(fileOf('sealed', joinSide, part))),
    })),
  );

// The real sidecar sets this V8 flag too.
if (role !== 'executor') allowHeapToDouble();
const roles = { executor, sidecar, joiner };
const began = processorMs();
const numbers = (await roles[role]()) ?? [];
const report: StepReport = {
  processorMs: processorMs() - began,
  peakBytes: 1024 * process.resourceUsage().maxRSS,
  numbers: numbers.map(String),
};
process.stdout.write(JSON.stringify(report));

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { utf8 } from '../../core/encoding/bytes.ts';
import { aModule, assembled } from '../../testing/modules.ts';
import { compileModule, instantiateModule } from './engine.ts';
import type { ProgramShape } from './limits.ts';
import { meter } from './meter.ts';
import { readModule } from './module.ts';
import { moduleProblem, Sandbox } from './sandbox.ts';

const SHAPE: ProgramShape = { fuel: 10_000, pages: 1, mostRecords: 10, columns: 1, outputs: 1, parameters: 0 };
const give = (value: string, place = 0): string => `(i32.store (i32.const ${4 * place}) ${value})`;
const seen = (sandbox: Sandbox, ...records: number[]) => {
  const { values, places, ...rest } = sandbox.run(records, records.length);
  return { ...rest, values: [...values], places: places && [...places] };
};
const SUM = `(local $sum i32)
  (block (loop
    (br_if 1 (i32.eqz (local.get $records)))
    (local.set $records (i32.sub (local.get $records) (i32.const 1)))
    (local.set $sum (i32.add (local.get $sum) (i32.load offset=4096 (i32.shl (local.get $records) (i32.const 2)))))
    (br 0)))
  ${give('(i32.mul (local.get $sum) (i32.load (i32.const 1024)))')}`;

describe('a module that is no program', () => {
  test.each<[string, Uint8Array, RegExp, Partial<ProgramShape>?]>([
    ['source text', utf8('int main() {}'), /no WebAssembly module/],
    ['a cut file', aModule(SUM).subarray(0, 60), /not valid WebAssembly/],
    ['5 MB', new Uint8Array(5_000_000), /4883 KiB.*at most 256/],
    ['an import', aModule('', { more: '(import "env" "now\\1b" (func))' }), /imports env\.now\?\./],
    ['a float', aModule('(drop (f64.const 1))'), /Function run uses floating-point/],
    ['a local float', aModule('(local f32)'), /floating-point/],
    ['a global float', aModule('', { more: '(global f32 (f32.const 0))' }), /Global 0 uses floating-point/],
    ['a float parameter', aModule('', { more: '(func (param f64))' }), /floating-point/],
    ['SIMD', aModule('(drop (v128.const i64x2 0 0))'), /SIMD/],
    ['an endless loop', aModule('(loop (br 0))'), /endless loop/],
    ['an endless start', aModule('', { more: '(func $s (loop (br 0))) (start $s)' }), /endless loop/],
    ['a gigabyte', aModule('', { memory: '16384' }), /16384 pages of memory \(1024 MiB\)/],
    ['shared memory', aModule('', { memory: '1 1 shared' }), /shared/],
    ['two memories', aModule('', { more: '(memory 1)' }), /2 memories/],
    ['a huge table', aModule('', { more: '(table 1000000 funcref)' }), /at most one table/],
    [
      'a changing table',
      aModule('(table.copy (i32.const 0) (i32.const 1) (i32.const 1))', { more: '(table 2 funcref)' }),
      /tables/,
    ],
    ['a dropped segment', aModule('(data.drop 0)', { more: '(data "x")' }), /passive segments/],
    ['a tail call', aModule('(return_call $run (i32.const 0))'), /instruction 0x12/],
    ['exceptions', aModule('', { more: '(tag)' }), /exceptions/],
    ["the meter's global", aModule('(global.set 3 (i32.const 9))'), /not valid/],
    ["the meter's local", aModule('(local.set 1 (i32.const 9))'), /not valid/],
    ['data beyond the memory', aModule('', { more: '(data (i32.const 70000) "x")' }), /cannot be loaded/],
    ['no run', assembled('(module (memory (export "memory") 1))'), /no function named run/],
    ['another run', aModule('(param i64)'), /must take one i32/],
    ['too many records', aModule(''), /no room for input \(20000 records.*end of the memory/, { mostRecords: 20_000 }],
    ['too many outputs', aModule(''), /no room for output \(257 numbers\) before parameters/, { outputs: 257 }],
  ])('%s gets a clear word', (_, bytes, words, shape) =>
    expect(moduleProblem(bytes, { ...SHAPE, ...shape })).toMatch(words),
  );
});

test('X3: a program reads records and parameters, and its fuel is exact', () => {
  const run = (fuel: number) => seen(new Sandbox(aModule(SUM), { ...SHAPE, fuel, parameters: 1 }, [-2]), 1, 2, 3, 4, 5);
  // 5 to begin, 16 a record, 3 to leave the loop, 8 to store, 8 for the output.
  expect(run(104)).toEqual({ values: [-30], fuel: 104 });
  expect(run(103)).toEqual({ values: [], places: [], fuel: 103, failure: 'out of fuel' });
});

test.each([
  ['(loop (br_table 0 0 (i32.const 1)))', /out of fuel/],
  ['(memory.fill (i32.const 0) (i32.const 1) (i32.const 60000))', /out of fuel/],
  ['(memory.copy (i32.const 0) (i32.const 1) (i32.const -1))', /out of fuel/],
  ['(call $run (i32.const 1))', /nested too deeply/],
  ['(call_indirect (param i32) (i32.const 1) (i32.const 0))', /nested too deeply/],
  ['(drop (i32.div_s (i32.const 1) (i32.const 0)))', /divide by zero/],
  ['(drop (i32.load (i32.const 65536)))', /out of bounds/],
  ['unreachable', /unreachable/],
])('B7: %s gives zeros, and the next subject is served', (fault, words) => {
  const body = `${give('(i32.const 7)')} (if (local.get $records) (then ${fault}))`;
  const sandbox = new Sandbox(aModule(body, { more: '(table funcref (elem $run))' }), SHAPE);
  expect(seen(sandbox, 1)).toMatchObject({ values: [], failure: expect.stringMatching(words) });
  expect(seen(sandbox).values).toEqual([7]);
});

test('B4: code without a loop does not run on fuel that it lacks, and so outlast its allowance', () => {
  const step = give('(i32.add (i32.load (i32.const 0)) (i32.const 1))');
  const module = readModule(aModule(`(block ${step})`.repeat(1_000)));
  const { enter, memory } = instantiateModule(compileModule(meter(module, { ...SHAPE, fuel: 100 })));
  expect(() => enter(0)).toThrow('unreachable');
  // 2 to begin, and 9 a step.
  expect(new Int32Array(memory.buffer)[0]).toBe(10);
});

const REMEMBERS = aModule(
  `${give('(i32.wrap_i64 (global.get $kept))')} (global.set $kept (i64.const 9))
   ${give('(i32.load (i32.const 131068))', 1)} (i32.store (i32.const 131068) (i32.const 9))
   ${give('(memory.grow (i32.const 1))', 2)} ${give('(memory.grow (i32.const 1))', 3)} ${give('(memory.size)', 4)}
   ${give('(i32.load (i32.const 4100))', 5)}
   (if (i32.eq (local.get $records) (i32.const 3)) (then unreachable))`,
  {
    more: '(global $kept (mut i64) (i64.const 4)) (func $s (global.set $kept (i64.add (global.get $kept) (i64.const 1)))) (start $s)',
  },
);
test.each([[[8, 8]], [[8, 8, 8]]])(
  'B7: a subject finds no global, memory, growth or record of %j before it',
  (before) => {
    const sandbox = new Sandbox(REMEMBERS, { ...SHAPE, pages: 2, outputs: 6 });
    seen(sandbox, ...before);
    expect(seen(sandbox, 1).values).toEqual([5, 0, 1, -1, 2, 0]);
  },
);

test('X3: calls go as deep when V8 has optimised them, and give their stack back', () => {
  const more = '(func $down (param i32) (if (local.get 0) (then (call $down (i32.sub (local.get 0) (i32.const 1))))))';
  const sandbox = new Sandbox(aModule('(call $down (i32.load (i32.const 4096)))'.repeat(2), { more }), SHAPE);
  const deepest = () =>
    Array.from({ length: 200 }, (_, depth) => depth).findLast((depth) => !seen(sandbox, depth).failure);
  expect(deepest()).toBe(123);
  for (let i = 0; i < 20_000; i++) sandbox.run([100], 1);
  expect(deepest()).toBe(123);
});

test('B7: a sparse output has each place once, and none outside', () => {
  const echo = '(result i32) (memory.copy (i32.const 0) (i32.const 4100) (i32.const 36)) (i32.load (i32.const 4096))';
  const sandbox = new Sandbox(aModule(echo), { ...SHAPE, outputs: 45_150 });
  expect(seen(sandbox, 3, 45_149, 2, 0, 5, 45_149, 4)).toMatchObject({ places: [45_149, 0], values: [6, 5] });
  expect(seen(sandbox, 2, 0, 1, 45_149, 1)).toMatchObject({ places: [0, 45_149], values: [1, 1] });
  for (const bad of [[1, 45_150, 1], [1, -1, 1], [-1], [2 ** 30]])
    expect(seen(sandbox, ...bad)).toMatchObject({ values: [], failure: expect.stringContaining('pair') });
});

test('a damaged module is refused in words, or it ends and keeps subjects apart', async () => {
  const shape = { ...SHAPE, pages: 2, outputs: 6 };
  const byte = fc.oneof(fc.nat(255), fc.nat(0x11));
  const changes = fc.array(fc.tuple(fc.noBias(fc.nat()), byte), { minLength: 1, maxLength: 2 });
  let ran = 0;
  await fc.assert(
    fc.property(fc.constantFrom(aModule(SUM), REMEMBERS), changes, (whole, changed) => {
      const bytes = whole.slice();
      for (const [at, value] of changed) bytes[at % bytes.length] = value;
      const problem = moduleProblem(bytes, shape);
      // Only the author's own bytes may be invalid, and never what the meter makes of them.
      if (problem?.includes('not valid')) expect(() => compileModule(bytes)).toThrow(problem);
      if (problem !== undefined) return;
      const sandbox = new Sandbox(bytes, shape);
      const alone = seen(sandbox, 1);
      seen(sandbox, 5, 6, 7);
      expect(seen(sandbox, 1)).toEqual(alone);
      ran++;
    }),
    { numRuns: 2_000, seed: 37 },
  );
  expect(ran).toBeGreaterThan(100);
});

/** Fuzzes the files of a proof. `verify` must refuse them or fail a check, and never crash. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { decodeCanonical, encodeCanonical, hex, type CertifiedLeaf } from '@scs/protocol/core';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { ScsError } from '../errors.ts';
import { decodeBundle, type ProofFiles } from './bundle.ts';
import { settledTask } from '../testing/settled-task.ts';
import { failing, inputOf } from '../testing/verify-input.ts';

const settled = await settledTask();

describe('hostile bytes', () => {
  const names = [
    'evidence.json',
    'envelope.leaf',
    'task.leaf',
    'batch.leaf',
    'settlement.json',
    'result.sealed',
  ] as const;
  const judged = async (bytes: ProofFiles): Promise<'refused' | readonly string[]> => {
    try {
      return failing(await inputOf(settled, bytes));
    } catch (cause) {
      if (cause instanceof ScsError) return 'refused';
      throw cause;
    }
  };
  if (LONG_RUN)
    test('any single bit, anywhere in the proof: refused, or some line fails', () =>
      fc.assert(
        fc.property(fc.constantFrom(...names), fc.nat(), fc.nat(7), async (name, at, bit) => {
          const bytes = Uint8Array.from(settled.files[name]!);
          bytes[at % bytes.length]! ^= 1 << bit;
          expect(await judged({ ...settled.files, [name]: bytes })).not.toEqual([]);
        }),
        { numRuns: 300 },
      ));
  test('any file cut anywhere is refused, or some line fails', () =>
    fc.assert(
      fc.property(
        fc.constantFrom(...names),
        fc.double({ min: 0, max: 1, noNaN: true, maxExcluded: true }),
        async (name, part) => {
          const whole = settled.files[name]!;
          expect(
            await judged({ ...settled.files, [name]: whole.subarray(0, Math.floor(whole.length * part)) }),
          ).not.toEqual([]);
        },
      ),
      { numRuns: 60 },
    ));
  const anyCanonical = fc.letrec((tie) => ({
    value: fc.oneof(
      fc.string(),
      fc.integer(),
      fc.bigInt(),
      fc.boolean(),
      fc.constant(null),
      fc.array(tie('value'), { maxLength: 3 }),
      tie('object'),
    ),
    object: fc.dictionary(
      fc.oneof(
        fc.constantFrom(
          'key',
          'value',
          'siblings',
          'certificate',
          'head',
          'votes',
          'index',
          'count',
          'path',
          '__proto__',
        ),
        fc.string(),
      ),
      tie('value'),
      { maxKeys: 5 },
    ),
  })).value;
  test('anything at all in any file: only ScsError comes out', () =>
    fc.assert(
      fc.property(
        fc.constantFrom(...names),
        fc.oneof(
          fc.uint8Array({ maxLength: 200 }),
          anyCanonical.map((value) => encodeCanonical(value)),
        ),
        async (name, bytes) => {
          expect(await judged({ ...settled.files, [name]: bytes })).not.toEqual([]);
        },
      ),
      { numRuns: 200 },
    ));
  test('anything at all in place of the record: lines fail, none throws', () =>
    fc.assert(
      fc.property(anyCanonical, async (value) => {
        const leaf = decodeCanonical(settled.files['task.leaf']!) as CertifiedLeaf;
        const changed = encodeCanonical({ ...leaf, value: hex(encodeCanonical(value)) });
        const input = await inputOf(settled, { ...settled.files, 'task.leaf': changed });
        expect(failing(input)).toEqual(expect.arrayContaining(['task-record', 'history', 'projection']));
      }),
      { numRuns: 100 },
    ));
  test('a file over a MiB, or nested without end, is refused', async () => {
    expect(await judged({ ...settled.files, 'evidence.json': new Uint8Array(1024 * 1024 + 1) })).toBe('refused');
    expect(
      await judged({ ...settled.files, 'task.leaf': Buffer.from('['.repeat(100_000) + ']'.repeat(100_000)) }),
    ).toBe('refused');
  });
  test.each(['result.sealed', 'evidence.json', 'envelope.leaf', 'task.leaf'])(
    'without %s the bundle is refused',
    (name) => {
      const { [name]: _gone, ...rest } = settled.files;
      expect(() => decodeBundle(rest)).toThrow(`lacks ${name}`);
    },
  );
});

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { idOf } from './applied-task.ts';
import { COMPLETED } from './testing/fake-masters.ts';
import { TERMS } from './testing/served-masters.ts';
import { anAppliedTask, TestSigner } from './testing/test-signer.ts';

interface Schema {
  readonly default?: unknown;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

const defaultsOf = (schema: Schema, path: string): string[] => [
  ...('default' in schema ? [`${path} = ${JSON.stringify(schema.default)}`] : []),
  ...Object.entries(schema.properties ?? {}).flatMap(([name, field]) => defaultsOf(field, `${path}.${name}`)),
  ...(schema.items ? defaultsOf(schema.items, `${path}[]`) : []),
];

const definition = parse(readFileSync(new URL('../../../crds/tasks.yaml', import.meta.url), 'utf8'));
const SPEC: Schema = definition.spec.versions[0].schema.openAPIV3Schema.properties.spec;

// A question's id covers these. With another default, the signer would pay for each stored Task
// again.
test("the defaults of a Task's spec never change", () => {
  expect(defaultsOf(SPEC, 'spec')).toEqual([
    'spec.query.where = []',
    'spec.query.count = "subjects"',
    'spec.compute.where = []',
    'spec.compute.program.fuel = 50000',
    'spec.compute.program.pages = 1',
    'spec.compute.program.mostRecords = 1000',
    'spec.train.where = []',
    'spec.train.program.fuel = 50000',
    'spec.train.program.pages = 1',
    'spec.train.program.mostRecords = 1000',
  ]);
});

/** Applies the first spec, and edits it into each other one. Each is written over a long form without a quorum. */
const paymentsFor = async (...specs: object[]): Promise<number> => {
  const signer = new TestSigner();
  signer.masters.firstStatus = COMPLETED;
  const absent = Object.fromEntries(specs.flatMap(Object.keys).map((field) => [field, undefined]));
  for (const [index, given] of specs.entries()) {
    const spec = { ...absent, ...TERMS, maxFee: '1', coordination: undefined, ...given };
    if (index === 0) signer.apply(spec);
    else signer.edit(spec);
    expect(await signer.after(0)).toBe('Ready Answered');
  }
  return signer.masters.paid.size;
};

const WEEKLY = { schedule: '0 6 * * 1' };
const LIFETIME = { ttlSecondsAfterFinished: 3600 };

test.each<[object, object, number]>([
  [{ coordination: { quorum: 2 } }, {}, 2],
  [{ coordination: { quorum: 2 }, maxFee: undefined }, {}, 2],
  [{ coordination: { quorum: 2 }, ...WEEKLY }, WEEKLY, 2],
  [{ coordination: { quorum: 2 } }, { coordination: { quorum: 'all' } }, 2],
  [{ coordination: { quorum: 3 } }, {}, 2],
  [{ coordination: { quorum: 'all' } }, {}, 1],
  [{ coordination: { vaults: ['alder/shoppers'] } }, {}, 2],
  [{ privacy: { ...TERMS.privacy, epsilon: undefined } }, {}, 2],
  [{ privacy: { ...TERMS.privacy, minimumResultCardinality: undefined } }, {}, 2],
  [{ usage: undefined }, {}, 2],
  [{ deadlineSeconds: 900 }, {}, 2],
  [{ maxFee: undefined }, {}, 1],
  [WEEKLY, {}, 1],
  [{ ...WEEKLY, timeZone: 'Europe/Berlin' }, WEEKLY, 1],
  [{ ...WEEKLY, ...LIFETIME }, WEEKLY, 1],
  [{ ...WEEKLY, ...LIFETIME }, LIFETIME, 1],
  [LIFETIME, {}, 1],
])('edits between %j and %j pay %i times, whichever comes first', async (one, other, payments) => {
  expect([await paymentsFor(one, other, one), await paymentsFor(other, one, other)]).toEqual([payments, payments]);
});

test('every field of the definition is part of the question, except those that the reference names', () => {
  const id = idOf(anAppliedTask());
  const left = Object.keys(SPEC.properties!).filter((field) => idOf(anAppliedTask({ [field]: 'other' })) === id);
  expect(left).toEqual(['maxFee', 'ttlSecondsAfterFinished', 'schedule', 'timeZone']);
});

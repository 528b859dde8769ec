/** A damaged export gives the answer of the undamaged rows, or a message that names the damage. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { DAMAGES, databaseOf, filesOf, QUESTIONS, TABLES, type TableName } from '../testing/database.ts';
import { tried } from '../testing/exports.ts';

const SITES = ['north', 'south'];

interface Harm {
  readonly damage: string;
  readonly table: TableName;
  readonly sites: readonly string[];
}

const check = async (seed: number, statement: string, harms: readonly Harm[]): Promise<string> => {
  const databases = SITES.map((site) => databaseOf(`${seed} ${site}`, seed % 2 === 0));
  const files = SITES.flatMap((site, i) => {
    const damagesOf = (table: TableName) =>
      harms.filter((harm) => harm.table === table && harm.sites.includes(site)).map(({ damage }) => DAMAGES[damage]!);
    return Object.entries(filesOf(site, databases[i]!, damagesOf));
  });
  const { value = NaN, said } = await tried(Object.fromEntries(files), statement);
  const truth = QUESTIONS[statement]!(databases);
  const isNamed = harms.some(({ damage }) => DAMAGES[damage]!.cause?.test(said));
  expect(isNamed || Math.abs(value - truth) < 1e-3, `${value} for ${truth}, with: ${said}`).toBe(true);
  return said;
};

test.each(Object.keys(QUESTIONS))('undamaged files get no note: %s', async (statement) => {
  expect(await check(statement.length, statement, [])).toBe('');
});

/** A damage to cells matters only to some tables and statements. */
const TARGETS: readonly (readonly [damage: RegExp, tables: readonly TableName[], statement: RegExp])[] = [
  [/keys/, ['visits', 'labs'], /visit_id/],
  [/people/, ['patients', 'visits'], /patient_id/],
  [/dates/, ['visits'], /seen/],
  [/unit/, ['labs'], /value/],
  [/./, TABLES, /./],
];
const targetOf = (damage: string) => TARGETS.find(([pattern]) => pattern.test(damage))!;
/** If all sites changed their unit alike, no file would show it. */
const harmBy = (damage: string): fc.Arbitrary<Harm> =>
  fc.record({
    damage: fc.constant(damage),
    table: fc.constantFrom(...targetOf(damage)[1]),
    sites: fc.subarray(SITES, { minLength: 1, maxLength: damage.includes('unit') ? 1 : 2 }),
  });

test.each(Object.keys(DAMAGES))('%s, alone or beside a damage of another kind', async (damage) => {
  const others = Object.keys(DAMAGES).filter((other) => targetOf(other) !== targetOf(damage));
  const cases = harmBy(damage).chain((harm) => {
    const statements = Object.keys(QUESTIONS).filter(
      (text) => text.includes(harm.table) && targetOf(damage)[2].test(text),
    );
    const further = fc.array(fc.constantFrom(...others).chain(harmBy), { maxLength: 1 });
    return fc.tuple(
      fc.nat(),
      fc.constantFrom(...statements),
      further.map((more) => [harm, ...more]),
    );
  });
  // One seed for all damages would draw the same tables and sites for each.
  const seed = (fc.readConfigureGlobal().seed ?? 0) + Object.keys(DAMAGES).indexOf(damage);
  await fc.assert(
    fc.property(cases, async (drawn) => void (await check(...drawn))),
    { seed, numRuns: 2, endOnFailure: true },
  );
});

import { expect, test } from 'vitest';
import type { CatalogueChange } from '../../catalogue/catalogue-change.ts';
import type { ColumnDefinition } from '../../catalogue/tables/definition.ts';
import { aCatalogueChange } from '../../testing/governance/catalogue-change.ts';
import { enact } from '../../testing/governance/proposals.ts';
import { World } from '../../testing/world.ts';
import { predicateOf } from '../resolution/derivation.ts';
import { derive, semanticsOf } from '../resolution/semantics.ts';
import { catalogueInForce, catalogueOf } from './catalogue-versions.ts';

const setTable = (...columns: ColumnDefinition[]): CatalogueChange => ({
  kind: 'setTable',
  table: { name: 'study.patient', columns },
});
const decimal = (name: string, places = 2): ColumnDefinition => ({
  name,
  derivation: { kind: 'number', from: name, places, range: { low: '0', high: '12.5' } },
});
const enacted = (world: World, change: CatalogueChange) => {
  const name = enact(world, { kind: 'catalogue', changes: [change] });
  return world.state.must('proposal', name);
};

test('S1, G5: one vote adds a table of 200 columns', () => {
  const world = new World();
  const columns = Array.from({ length: 200 }, (_, i) => decimal(`laboratory_value_${i}`));
  expect(enacted(world, setTable(...columns)).state).toBe('enacted');
  expect(catalogueInForce(world.state).queryAttributes.filter(({ domain }) => domain === 'study.patient')).toHaveLength(
    200,
  );
});

test('S1, S6: voters read what a repaired type costs, and the earlier version stays', () => {
  const world = new World();
  enacted(world, setTable(decimal('dose')));
  const earlier = world.state.must('meta').semanticVersion;
  expect(enacted(world, setTable(decimal('dose', 3))).difference).toEqual([
    'study.patient changes columns: dose',
    'study.patient stores these columns anew, so they are NULL until each Vault imports its records again: dose',
  ]);
  expect(
    catalogueOf(world.state, earlier).queryAttributes.find(({ name }) => name === 'dose')?.derivation,
  ).toMatchObject({ places: 2 });
});

test('G5: voters read what becomes public, and how a list and a range change', () => {
  const world = new World();
  const ward = (...values: string[]): ColumnDefinition => ({
    name: 'ward',
    derivation: { kind: 'values', from: 'ward', values },
  });
  expect(enacted(world, setTable(ward('east', 'wset'), decimal('dose'))).difference.slice(-2)).toEqual([
    'study.patient makes public the listed values of: ward',
    'study.patient makes public the ranges of: dose',
  ]);
  const unbounded = { name: 'dose', derivation: { kind: 'number', from: 'dose', places: 2 } } as const;
  expect(enacted(world, setTable(ward('east', 'west'), unbounded)).difference.toSorted()).toEqual([
    expect.stringContaining('changes columns'),
    'study.patient makes public the listed values of: ward',
    'study.patient.dose range: 0 to 12.5 -> none',
    'study.patient.ward also lists west',
    'study.patient.ward no longer lists wset',
  ]);
});

test('S4: a name that another table has means the column of the table that is asked', () => {
  const world = new World();
  const derivation = { kind: 'listedNumbers' as const, from: 'age_group', places: 1, values: ['1.5', '2'] };
  enacted(world, setTable({ name: 'age_group', derivation }));
  const attribute = world.state.must('attribute', 'study.patient.age_group');
  const semantics = semanticsOf(catalogueInForce(world.state), 1, () => undefined);
  expect(derive(semantics, 'study.patient', 'age_group')).toMatchObject({ value: { attribute } });
  expect(derive(semantics, 'retail.purchase', 'age_group')).toMatchObject({
    value: { canonical: { name: 'household.age' } },
  });
  expect(predicateOf(attribute, { attribute: 'age_group', in: ['1.5'] }, () => '')).toMatchObject({
    value: [{ op: 'in', values: ['15'] }],
  });
});

test('S4, G5: voters read all tables that go together, also those that no change names', () => {
  const world = new World();
  const joining = (name: string, ...joins: string[]): CatalogueChange => ({
    kind: 'setTable',
    table: { name, columns: [], ...(joins.length > 0 && { joins }) },
  });
  enacted(world, joining('patient'));
  enacted(world, joining('diagnosis', 'patient'));
  expect(enacted(world, joining('drug', 'patient')).difference[0]).toBe(
    'lets one statement read any of these together: diagnosis, drug, patient',
  );
  const domain = { name: 'bill', parent: 'global', overlapBound: 1, joins: ['drug'], description: '' };
  expect(enacted(world, { kind: 'addDomain', domain }).difference[0]).toMatch(/: bill, diagnosis, drug, patient$/);
  expect(enacted(world, joining('diagnosis')).difference).toEqual([
    'no longer lets one statement read all of these together: bill, diagnosis, drug, patient',
    'diagnosis no longer joins patient',
  ]);
});

test('G5: voters read a row limit', () => {
  const change: CatalogueChange = {
    kind: 'setTable',
    table: { name: 'visit', maxRows: 20, columns: [decimal('dose')] },
  };
  const world = new World();
  expect(enacted(world, change).difference).toContain('visit counts at most 20 rows of each subject');
});

test('G5: unshared needs an identifier, and voters read it', () => {
  const change = (unshared: string): CatalogueChange => ({
    kind: 'setTable',
    table: {
      name: 'visit',
      unshared: [unshared],
      columns: [decimal('dose')],
      identifiers: [{ name: 'email', form: { kind: 'email' } }],
    },
  });
  const world = new World();
  expect(world.faultOf(aCatalogueChange(world, [change('dose')]))).toBe('ChangeInvalid');
  expect(enacted(world, change('email')).difference).toContain('visit has no two subjects with the same email');
});

test.each<[Partial<ColumnDefinition>, ColumnDefinition['derivation'], string]>([
  [{ common: ['tea'] }, { kind: 'text', from: 'x' }, 'also lists tea'],
  [{ key: true }, { kind: 'text', from: 'x' }, 'becomes a key'],
  [{ period: 'month' }, { kind: 'aggregate', from: 'x', unit: 'day' }, 'period: day -> month'],
])('G5: voters read the hint %j', (hint, derivation, difference) => {
  const change = (more: typeof hint): CatalogueChange => ({
    kind: 'setTable',
    table: { name: 'visit', columns: [{ name: 'x', derivation, ...more }] },
  });
  const world = new World();
  enacted(world, change({}));
  expect(String(enacted(world, change(hint)).difference)).toContain(difference);
});

test('G5: voters read maxMatches', () => {
  const columns = ['id', 'parent'].map((name) => ({ name, derivation: { kind: 'text' as const, from: name } }));
  const links = [{ columns: ['parent'], table: 'concept', maxMatches: 4 }];
  const change: CatalogueChange = {
    kind: 'setTable',
    table: { name: 'concept', rows: 'without-people', key: ['id'], links, columns },
  };
  const world = new World();
  expect(enacted(world, change).difference).toContain(
    'concept has at most 4 rows for each parent, and can be joined on that',
  );
});

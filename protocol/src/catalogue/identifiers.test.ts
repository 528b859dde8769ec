import { expect, test } from 'vitest';
import { matchingRefusal } from '../resources/matching.ts';
import { tableOf } from '../sql/tables.ts';
import { catalogueProblem } from '../testing/catalogue-problem.ts';
import { applyCatalogueChanges, type CatalogueChange } from './catalogue-change.ts';
import type { CanonicalAttribute, Catalogue, QueryAttribute } from './catalogue.ts';
import { unapprovedJoin } from './identifiers.ts';
import { laterSettingIn } from './later-settings.ts';

const email: CanonicalAttribute = {
  name: 'person.email',
  domain: 'global',
  type: 'identifier',
  identifier: { kind: 'email' },
  state: 'active',
  directlyQueryable: false,
  description: '',
};
const below = ['bank', 'brand', 'shop'].map((name) => ({ name, parent: 'global', overlapBound: 3, description: '' }));
const catalogueOf = (canonicalAttributes: CanonicalAttribute[], ...queryAttributes: QueryAttribute[]): Catalogue => ({
  domains: [{ name: 'global', overlapBound: 3, description: '' }, ...below],
  canonicalAttributes,
  queryAttributes,
});
const derived = (name: string, from: string): QueryAttribute => ({
  name,
  domain: 'shop',
  state: 'active',
  derivation: { kind: 'hash', from, groups: 2 },
  granularity: {},
  groupable: false,
  description: '',
});
const { identifier: _, ...formless } = email;
const text = { ...formless, name: 'shop.text', type: 'string' } as const;

test('S1: a table has the identifiers of its lineage, and none of them as a column', () => {
  expect(tableOf(catalogueOf([email]), 'shop')).toMatchObject({
    columns: [],
    identifiers: [{ name: 'email', column: 'person.email', kind: 'email' }],
  });
  expect(tableOf(catalogueOf([{ ...email, state: 'retired' }]), 'shop')?.identifiers).toBeUndefined();
});

test.each<[Catalogue, string]>([
  [catalogueOf([email], derived('part', 'person.email')), 'nothing derives from an identifier'],
  [catalogueOf([{ ...email, directlyQueryable: true }]), 'never directly queryable'],
  [catalogueOf([formless]), 'say what it is'],
  [catalogueOf([{ ...email, type: 'string' }]), 'only the type identifier'],
  [catalogueOf([email, text], derived('email', 'shop.text')), 'SQL calls it email'],
  [catalogueOf([email, { ...email, name: 'work.email', domain: 'shop' }]), 'SQL calls it email'],
  [catalogueOf([{ ...email, domain: 'shop', joins: [{ domains: ['shop', 'bank'], why: 'x' }] }]), "can't join bank"],
])('S1: no catalogue lets a question read an identifier, or leaves one unclear (%#)', (catalogue, problem) => {
  expect(catalogueProblem(catalogue)).toContain(problem);
});

test('S4: each pair of domains needs its own approval, which can be withdrawn', () => {
  const change = (kind: 'approveJoin' | 'withdrawJoin', ...domains: string[]): CatalogueChange => ({
    kind,
    name: email.name,
    domains,
    why: 'Campaigns.',
  });
  const lacking = (domains: string[], ...changes: CatalogueChange[]) => {
    const result = applyCatalogueChanges(catalogueOf([email]), changes);
    return result.ok ? unapprovedJoin(result.catalogue, email.name, domains) : result.problem;
  };
  const approval = change('approveJoin', 'shop', 'brand');
  expect(lacking(['shop', 'shop'])).toBeUndefined();
  expect(lacking(['shop', 'brand'])).toEqual(['brand', 'shop']);
  expect(lacking(['brand', 'shop', 'shop'], approval)).toBeUndefined();
  expect(lacking(['bank', 'brand', 'shop'], approval, change('approveJoin', 'bank', 'brand'))).toEqual([
    'bank',
    'shop',
  ]);
  expect(lacking(['brand', 'shop'], approval, change('withdrawJoin', 'brand', 'shop'))).toEqual(['brand', 'shop']);
  expect(lacking([], approval, approval)).toMatch(/approved already$/);
  expect(lacking([], change('withdrawJoin', 'brand', 'shop'))).toMatch(/not approved$/);
});

const lists = { identifiers: ['person.email'], partners: ['b/main'], hosts: ['c'] };
test.each([
  [undefined, {}, 'MatchingNotOffered'],
  [lists, { identifier: 'person.phone' }, 'MatchingNotOffered'],
  [lists, { vaults: ['a/main', 'b/main', 'b/other'] }, 'PartnerNotPermitted'],
  [lists, { hosts: ['c', 'a'] }, 'HostNotPermitted'],
  [lists, { hosts: ['c'] }, undefined],
])('C5: a Vault with the lists %j answers a join with %j by %s', (matching, change, code) => {
  const join = { vault: 'a/main', identifier: 'person.email', vaults: ['a/main', 'b/main'], ...change };
  expect(matchingRefusal(matching, join)?.code).toBe(code);
});

test('S4: every pair among twenty tables can be approved', () => {
  const names = Array.from({ length: 20 }, (_item, i) => `table${i}`);
  const { domains, ...attributes } = catalogueOf([email]);
  const tables = names.map((name) => ({ ...below[0]!, name }));
  const changes = names.flatMap((first, i) =>
    names.slice(i + 1).map((second): CatalogueChange => ({
      kind: 'approveJoin',
      name: email.name,
      domains: [first, second],
      why: 'x',
    })),
  );
  const result = applyCatalogueChanges({ ...attributes, domains: [...domains, ...tables] }, changes);
  expect(result.ok ? unapprovedJoin(result.catalogue, email.name, names) : result.problem).toBeUndefined();
  expect(result.ok && laterSettingIn(result.catalogue)).toBe('more than 32 joins');
});

import { expect, test } from 'vitest';
import { aCopiedTable } from '../testing/tables.ts';
import { areOtherKinds, isThing, kindOfTable, type PersonPlace } from './link-kinds.ts';

const placeOf = (layout: string): PersonPlace => {
  const table = aCopiedTable(layout);
  return { table, column: table.columns[0]! };
};

test.each([
  ['patients(id)', 'visits(pat_id)', false],
  ['customers(id)', 'sales(cust_id)', false],
  ['employees(id)', 'shifts(emp_id)', false],
  ['patients(id)', 'doctors(id)', true],
  ['users(id)', 'customers(id)', true],
  ['users(id)', 'stores(id)', true],
  ['doctors(id)', 'visits(id)', false],
  ['employees(person_id)', 'patients(person_id)', true],
  ['employees(user_id)', 'users(user_id)', false],
  ['employees(user_id)', 'logins(user_id)', false],
  ['doctors(patient_id)', 'visits(pt_id)', false],
  ['users(id)', 'sales(customer_id)', false],
  ['a(mother_id)', 'b(child_id)', true],
  ['a(doctor_id)', 'b(card_id)', true],
  ['a(patient_id)', 'b(card_id)', false],
])('%s and %s are different people: %s', (a, b, differ) =>
  expect([areOtherKinds(placeOf(a), placeOf(b)), areOtherKinds(placeOf(b), placeOf(a))]).toEqual([differ, differ]),
);

test.each([
  ['stores(id)', true, undefined],
  ['stores(manager_id)', false, undefined],
  ['children(id)', false, 'child'],
  ['constructor(id)', false, undefined],
])('%s is a thing: %s', (layout, thing, kind) =>
  expect([isThing(placeOf(layout)), kindOfTable(placeOf(layout).table)]).toEqual([thing, kind]),
);

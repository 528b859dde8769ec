import { expect, test } from 'vitest';
import { likeness, LIKENESS, namedColumns } from './link-names.ts';

const columnsOf = (names: string) => namedColumns(names.split(' ').map((name) => ({ name, heading: name })));

test.each<[string, string, string, keyof typeof LIKENESS]>([
  ['category_id', 'categories', 'id', 'thing'],
  ['address_id', 'addresses', 'id', 'thing'],
  ['warehouse_id', 'dim_warehouses', 'id', 'thing'],
  ['encounter', 'encounters', 'id', 'thing'],
  ['l_suppkey l_tax', 'supplier', 's_suppkey s_name', 'thing'],
  ['kundennummer', 'stamm', 'kundennr', 'thing'],
  ['drug_concept_id', 'concept', 'concept_id', 'role'],
  ['parent_category_id', 'category', 'id parent_category_id', 'role'],
  ['sku', 'items', 'sku', 'name'],
  ['id', 'orders', 'id', 'none'],
  ['row_id', 'admissions', 'row_id', 'none'],
  ['quantity', 'products', 'id', 'none'],
  ['customer_id', 'customers', 'customer_unique_id customer_id', 'none'],
])('the first of (%s) is like the first of %s (%s) by: %s', (own, name, others, expected) => {
  const columns = columnsOf(others);
  expect(likeness(columnsOf(own)[0]!, { name, columns }, columns[0]!)).toBe(LIKENESS[expected]);
});

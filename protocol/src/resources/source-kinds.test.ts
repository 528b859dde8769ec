import { expect, test } from 'vitest';
import { kindOfSource, type SourceKind } from './source-kinds.ts';
import { Source } from './vault-storage.ts';

const postgres = { host: 'db', port: 6432, database: 'shop', secret: 'reader', query: 'SELECT 1' };
const catalog = { url: 'https://lake.example', tokenUrl: 'https://id.example:8443/t', table: 'a.b', secret: 'lake' };
const EXAMPLES: Record<SourceKind, { given: object; ports: number[]; secret?: string }> = {
  postgres: { given: { postgres }, ports: [6432], secret: 'reader' },
  delta: { given: { format: 'delta' }, ports: [] },
  iceberg: { given: { format: 'iceberg', catalog }, ports: [443, 8443], secret: 'lake' },
  files: { given: { format: 'csv' }, ports: [] },
};

test.each(Object.entries(EXAMPLES))('a source of the kind %s names its ports and its Secret', (name, example) => {
  const source = Source.parse(example.given);
  const kind = kindOfSource(source)!;
  expect([kind.name, kind.ports(source), kind.secret(source)]).toEqual([name, example.ports, example.secret]);
});

test('every format belongs to a kind', () => {
  expect(Source.shape.format.unwrap().options.filter((format) => !kindOfSource({ format }))).toEqual([]);
  expect(kindOfSource({})).toBeUndefined();
});

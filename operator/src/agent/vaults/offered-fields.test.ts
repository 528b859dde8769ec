import { expect, test } from 'vitest';
import { VaultSpec } from '@scs/protocol/resources';
import { withFields } from './offered-fields.ts';

const source = (domain: string, ...fields: string[]) => ({
  name: `of-${fields.length}`,
  domain,
  path: 'files',
  mapping: { attributes: fields.map((attribute) => ({ attribute, column: attribute })) },
});

test.each([
  ['nothing', {}, [], undefined],
  ['the manifest', { fields: ['sex'] }, [source('patient', 'age')], ['sex']],
  ['mappings', {}, [source('patient', 'sex'), source('patient', 'age', 'sex'), source('visit', 'day')], ['age', 'sex']],
  ['only one of two mappings', {}, [source('patient', 'sex'), source('patient')], undefined],
])("an offer's fields where %s names them", (_what, stated, sources, fields) => {
  const domains = [{ name: 'patient', usages: ['analytics'], classes: ['query'], ...stated }];
  const spec = VaultSpec.parse({ enterprise: 'alder', domains, sizeBand: 0, sources });
  expect(withFields(spec)[0]?.fields).toEqual(fields);
});

/** For tests: the stores in `release-7f3db1ca`, whose README says what they hold. */
import { join } from 'node:path';
import type { Catalogue } from '@scs/protocol/catalogue';
import type { SubjectNaming } from '@scs/protocol/resources';
import { CATALOGUE, DOMAIN, VAULT } from '../a-store.ts';
import type { ReleasedStore } from './released-stores.ts';

export const FORMAT_4 = join(import.meta.dirname, '../release-7f3db1ca');

const attribute = { domain: DOMAIN, state: 'active', directlyQueryable: false, description: '' } as const;
const catalogue: Catalogue = {
  ...CATALOGUE,
  canonicalAttributes: [
    ...CATALOGUE.canonicalAttributes,
    { ...attribute, name: 'purchase.cents', type: 'integer' },
    { ...attribute, name: 'person.email', type: 'identifier', identifier: { kind: 'email' } },
    { ...attribute, name: 'person.phone', type: 'identifier', identifier: { kind: 'phone' } },
  ],
};

/** Each store is called after the kind of its subjects' names. */
const storeOf = (subjects: SubjectNaming): ReleasedStore => ({
  path: join(FORMAT_4, subjects.kind),
  options: {
    vault: VAULT,
    genesisDigest: '44'.repeat(32),
    catalogue,
    subjects,
    attributes: [{ domain: DOMAIN, local: 'till', type: 'string' }],
  },
});
export const EMAIL_STORE = storeOf({ kind: 'email' });
export const PHONE_STORE = storeOf({ kind: 'phone', countryCode: 44 });

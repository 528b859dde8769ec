import { expect, test } from 'vitest';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { createAuthority, issueCertificate } from './authority.ts';
import { authoritiesFor, isAuthorityOf } from './member-authority.ts';
import { authoritiesOf, enterpriseIdentity } from './tls.ts';

const since = new Date('2026-01-01');
const identityOf = (name: string): string => enterpriseIdentity(actorKey(name).address);
const authority = (key: string, named = key) => createAuthority(actorKey(key).seed, identityOf(named), since, 1);
const pem = async (key: string, named = key) => (await authority(key, named)).certificatePem;
const pod = async (name: string) =>
  issueCertificate(await authority(name), actorKey(name).seed, identityOf(name), since, 1);

test.each([
  ['its own', await pem('dogwood'), true],
  ["one of another's key", await pem('alder', 'dogwood'), false],
  ["one under another's name", await pem('dogwood', 'alder'), false],
  ['a second one behind its own', `${await pem('dogwood')}\n${await pem('dogwood', 'alder')}`, false],
  ['no certificate', 'hello', false],
])("N3: an applicant's authority: %s", (_, text, holds) => {
  expect(isAuthorityOf(text, actorKey('dogwood').address)).toBe(holds);
});

test("N10: a pod's certificate adds its enterprise, and replaces none of the genesis", async () => {
  const genesis = aGenesis();
  expect([...authoritiesFor(genesis, await pod('dogwood')).keys()]).toEqual([
    ...authoritiesOf(genesis).keys(),
    identityOf('dogwood'),
  ]);
  expect(authoritiesFor(genesis, await pod('alder'))).toEqual(authoritiesOf(genesis));
});

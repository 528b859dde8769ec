import { beforeAll, expect, test } from 'vitest';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { signed } from '@scs/vault/testing/a-rights.ts';
import type { Enterprise } from '../../../tools/demo/data.ts';
import { importFile } from '../../../tools/demo/system.ts';
import { requestFromCluster } from '../installation/coupons.ts';
import { NAMED, people, RECEIPTS } from '../installation/people.ts';
import { scenario } from '../installation/scenario.ts';
import { issuer } from '../installation/script.ts';
import { rights, spent, subjectAsks, usesOf, type Uses } from '../installation/subjects.ts';
import { inVault, system } from '../installation/system.ts';
import { answered, coffees } from '../installation/tasks.ts';

const expectReceiptsHeld = async (name: Enterprise): Promise<void> => {
  const { domains } = await subjectAsks<{ domains: { total: string }[] }>(name, NAMED[name], '/v1/held');
  expect(domains.filter(({ total }) => total !== '0')).toMatchObject([{ domain: RECEIPTS, total: '12' }]);
};

export const subjectRights = scenario('C4: a subject’s rights, over HTTPS in the cluster', () => {
  let task: string;
  beforeAll(async () => {
    task = (await answered('before-erasure', coffees('analytics', '0.1'))).metadata.uid!;
  });

  test('no token, no answer; a token of the issuer gets what is held', async () => {
    const { status } = await requestFromCluster(system.kubectl, {
      url: 'https://vault-shoppers-rights.alder.svc/v1/held',
    });
    expect(status).toBe(401);
    await expectReceiptsHeld('alder');
    const { consents } = await subjectAsks<{ consents: object[] }>('alder', NAMED.alder, '/v1/consents');
    expect(consents).toContainEqual({ usage: 'analytics', state: 'granted' });
  });

  test('a key that the subject adds signs for them', async () => {
    const { seed, publicKey } = actorKey('ann');
    const service = await rights<{ publicKey: string }>('alder', { path: '/v1/service' });
    const signing = { seed, vaultKey: service.publicKey, nonce: 'e2e-'.repeat(5), now: Date.now() };
    const adding = { method: 'POST', path: '/v1/keys', body: JSON.stringify({ publicKey }) };
    const proof = signed(adding, { ...signing, nonce: 'new-'.repeat(5) }, 'new-key');
    const authorization = `Bearer ${await issuer.token({ sub: NAMED.alder })}`;
    await rights('alder', { ...adding, headers: { ...proof, authorization, 'content-type': 'application/json' } });
    const uses = await rights<Uses>('alder', { path: '/v1/uses', headers: signed({ path: '/v1/uses' }, signing) });
    expect(uses.uses).toContainEqual(expect.objectContaining({ task, state: 'committed' }));
    expect(spent(uses, 'analytics')).toBeGreaterThan(0n);
  });

  test('B5: who is erased is gone from the store and from later tasks, and stays charged', async () => {
    await expectReceiptsHeld('birch');
    const before = spent(await usesOf('birch', NAMED.birch), 'analytics');
    expect(before).toBeGreaterThan(0n);
    const erasure = { method: 'POST', body: { confirm: 'erase' } };
    expect(await subjectAsks('birch', NAMED.birch, '/v1/erase', erasure)).toEqual({ erased: true });
    expect((await inVault('birch', 'subject', '--subject', NAMED.birch)).stderr).toContain('SubjectUnknown');
    const { metadata } = await answered('after-erasure', coffees('analytics', '0.1'));

    const { records, consents } = people.named.birch;
    await subjectAsks('birch', NAMED.birch, '/v1/consents/analytics', { method: 'PUT', body: { state: 'granted' } });
    await importFile(system.kubectl, 'birch', records, ['--table', RECEIPTS]);
    await importFile(system.kubectl, 'birch', consents, ['--consents']);
    const uses = await usesOf('birch', NAMED.birch);
    expect(uses.uses.map((use) => use.task)).not.toContain(metadata.uid);
    expect(spent(uses, 'analytics')).toBe(before);
  });
});

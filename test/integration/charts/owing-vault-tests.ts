/** K6: the API server keeps a Vault that owes people, and its namespace. No agent runs, so the test sets the status. */
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { expect, test } from 'vitest';
import { namespace, scp } from './installed.ts';
import { installed } from './rig.ts';

const POLL = { timeout: 120_000 };
const NAME = 'people';
const PLACE = 'owing';
const VAULT = ['vault', NAME, '-n', PLACE];
const NAMESPACE = ['namespace', PLACE];

const setStatus = (status: object): Promise<string> =>
  installed.kubectl('patch', ...VAULT, '--subresource=status', '--type=merge', '-p', JSON.stringify({ status }));
/** Returns the refusal, or an empty text. */
const refusalToDelete = async (target: readonly string[]): Promise<string> =>
  (await installed.kubectl.attempt('delete', ...target, '--dry-run=server')).stderr;
/** Runs the command with which a refusal ends. */
const follow = (refusal: string): Promise<string> =>
  installed.kubectl(.../kubectl (annotate .*)/.exec(refusal)![1]!.split(' '));

test('a Vault that owes nothing goes at once, and one that owes stays until its owner has saved the proofs', async () => {
  await installed.cluster.apply(namespace(PLACE));
  const domains = [{ name: 'retail.purchase', usages: ['marketing'], classes: ['query'] }];
  const vault = { apiVersion: `${scp}/v1alpha1`, kind: 'Vault', metadata: { namespace: PLACE, name: NAME } };
  await installed.kubectl.apply({ ...vault, spec: { enterprise: actorKey('alder').address, domains, sizeBand: 1 } });
  expect(await refusalToDelete(VAULT)).toBe('');
  await setStatus({ state: 'Ready', owed: '0' });
  expect([await refusalToDelete(VAULT), await refusalToDelete(NAMESPACE)]).toEqual(['', '']);

  await setStatus({ owed: '1.5' });
  for (const target of [VAULT, NAMESPACE])
    await expect.poll(() => refusalToDelete(target), POLL).toMatch(/Vault owing\/people owes .* spec.retired/);
  expect(await refusalToDelete(['namespace', 'birch'])).toBe('');

  await setStatus({ state: 'Retired', owed: '0', hasProofs: true });
  const refusal = await refusalToDelete(VAULT);
  expect(refusal).toContain('vault payouts people -n owing --proofs');
  await follow(refusal);
  expect(await refusalToDelete(VAULT)).toBe('');
  await expect.poll(() => refusalToDelete(NAMESPACE), POLL).toBe('');
});

test('a namespace that was released goes with its Vaults', async () => {
  await installed.kubectl('annotate', ...VAULT, `${scp}/allow-deletion-`);
  await installed.kubectl('annotate', ...NAMESPACE, `${scp}/allow-deletion=true`);
  await installed.kubectl('delete', ...NAMESPACE, '--wait=false');
  const ref = { kind: scpKind('Vault'), namespace: PLACE, name: NAME };
  await expect.poll(() => installed.cluster.get(ref), POLL).toBeUndefined();
});

import { expect, test } from 'vitest';
import { signatureOf } from '@scs/vault/internal/activation/webhook.ts';
import { enterprises } from '../../../tools/demo/data.ts';
import { until } from '../../../tools/demo/system.ts';
import { activatedFor, activationKey, activations } from '../installation/coupons.ts';
import { NAMED, people, trueAudience } from '../installation/people.ts';
import { scenario } from '../installation/scenario.ts';
import { revoke, usesOf } from '../installation/subjects.ts';
import { inVault, PATIENCE_MS, system } from '../installation/system.ts';
import { luckinAudience } from '../installation/tasks.ts';

export const activation = scenario('T1: a coupon for recent Luckin customers', () => {
  let uid: string;

  test('each Vault keeps who they are', async () => {
    uid = await luckinAudience('activated');
    for (const name of enterprises)
      await until(`${name} to keep the audience`, PATIENCE_MS, async () =>
        (await inVault(name, 'audiences')).stdout.includes(uid) ? true : undefined,
      );
  });

  test('C2: activated is who consents by then, each once, signed', async () => {
    const wanted = await trueAudience(people, 'alder');
    expect(wanted).toContain(NAMED.alder);
    await revoke('alder', NAMED.alder, 'marketing');
    const activate = () => inVault('alder', 'activate', '--task', uid, '--message', 'A coupon for coffee');
    expect((await activate()).stderr).toBe('');
    expect((await activatedFor(system.kubectl, uid)).toSorted()).toEqual(
      wanted.filter((subject) => subject !== NAMED.alder),
    );
    for (const { body, timestamp, signature } of await activations(system.kubectl))
      expect(signature).toBe(signatureOf(activationKey, timestamp, body));
    expect((await activate()).stdout).toContain('0 activated');
  });

  test('who was reached sees it', async () => {
    const [reached] = await activatedFor(system.kubectl, uid);
    const { accesses } = await usesOf('alder', reached!);
    expect(accesses).toContainEqual(expect.objectContaining({ what: 'activated', by: 'operator' }));
  });
});

import { expect, test } from 'vitest';
import { campaign } from '../../../tools/demo/scenario.ts';
import { trueCountsByAge } from '../examples/purchases.ts';
import { countsOf, exact } from '../installation/exact.ts';
import { scenario } from '../installation/scenario.ts';
import { revoke, shopperWho, spent, usesOf } from '../installation/subjects.ts';
import { system } from '../installation/system.ts';
import { answered } from '../installation/tasks.ts';

const everybody = () =>
  exact(
    campaign((spec) => {
      spec.usage = 'analytics';
      spec.query.where = [];
    }),
  );
const sum = (counts: readonly (number | undefined)[]): number => counts.reduce<number>((all, one) => all + one!, 0);

/** The files' truths for analytics are off by one after this. revocation.ts revokes mid-task. */
export const revokedConsent = scenario('C2: a person revokes their consent', () => {
  test('the next task neither counts nor charges them', async () => {
    const subject = await shopperWho({ matching: false });
    const truth = await trueCountsByAge(system.data, { usage: 'analytics' });
    const first = await answered('before-revocation', everybody());
    expect(await countsOf('before-revocation')).toEqual(truth);
    const before = await usesOf('alder', subject);
    expect(before.uses).toContainEqual(expect.objectContaining({ task: first.metadata.uid, state: 'committed' }));
    expect(spent(before, 'analytics')).toBeGreaterThan(0n);

    await revoke('alder', subject, 'analytics');
    const second = await answered('after-revocation', everybody());
    expect(sum(await countsOf('after-revocation'))).toBe(sum(truth) - 1);
    const after = await usesOf('alder', subject);
    expect(after.uses.map(({ task }) => task)).not.toContain(second.metadata.uid);
    expect(spent(after, 'analytics')).toBe(spent(before, 'analytics'));
  });
});

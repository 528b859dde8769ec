/**
 * C5: two owners decide requests in two browsers, and a third by the command. After each step of a seeded sequence,
 * the Vault and both pages must agree with a model. `SCS_SEED=1,2,3` runs other sequences.
 */
import * as fc from 'fast-check';
import type { Locator, Page } from 'playwright-core';
import { afterAll, expect, test } from 'vitest';
import { activate } from '../browser/activate.ts';
import { openBrowser } from '../browser/chromium.ts';
import { aConsole, poll, press, shows, turnTo, untilRefreshed } from './rig.ts';

const SEEDS = (process.env['SCS_SEED'] ?? '24').split(',').map(Number);
const STEPS = 16;
const STATEMENTS = ['SELECT count(*) FROM patient WHERE age >= 60', 'SELECT count(*) FROM patient WHERE smoker'];

/** Each decision is a new object, so a page is stale exactly if it holds another object than the Vault. */
interface Decided {
  readonly state: 'waiting' | 'approved' | 'declined';
  readonly reason?: string;
}
interface Owner {
  readonly page: Page;
  saw: readonly Decided[];
  /** For each request, the reason that was typed and not sent. */
  readonly typed: (string | undefined)[];
}

const Step = fc.record({
  who: fc.constantFrom(0, 1),
  index: fc.constantFrom(0, 1),
  action: fc.constantFrom('approve', 'approve', 'decline', 'decline', 'type', 'reload', 'back', 'poll', 'command'),
});

const cardOf = (page: Page, index: number): Locator =>
  page.locator('main :is(section, li)', { hasText: `Request ${index + 1}` });

const unfolded = async (page: Page, index: number): Promise<Locator> => {
  const card = cardOf(page, index);
  const folded = card.locator('.entry:not([open]) > summary');
  if (await folded.count()) await activate(folded);
  return card;
};

const shownOn = async (page: Page, index: number) => {
  const card = cardOf(page, index);
  const [badge = 'waiting'] = await card.locator('.badge').allTextContents();
  const [reason] = await card.locator('dt:text-is("Reason") + dd').allTextContents();
  const [field] = await card.getByLabel('Reason').all();
  return { state: badge.toLowerCase(), reason, typed: await field?.inputValue() };
};

const browser = await openBrowser();
afterAll(() => browser.close());

test.each(SEEDS)('no stale click decides, and no typed reason is lost: seed %i', async (seed) => {
  const vault = await aConsole(browser);
  vault.apply({ actors: [], rules: [{ actor: 'roastery', statements: 'approved' }] });
  for (const [i, statement] of STATEMENTS.entries()) await vault.ask(`asked-${i}`, statement);
  let truth: readonly Decided[] = STATEMENTS.map(() => ({ state: 'waiting' }));
  const owners: Owner[] = [];
  for (const page of [await vault.open('Requests'), await vault.open('Requests')]) {
    await shows(page.locator('main'), 'Request 2');
    owners.push({ page, saw: truth, typed: [] });
  }

  const verbFor = ({ saw }: Owner, index: number): string =>
    saw[index]!.state === 'approved' ? 'Withdraw' : 'Decline';
  const type = async (owner: Owner, index: number, reason: string): Promise<void> => {
    const card = await unfolded(owner.page, index);
    if (owner.typed[index] === undefined) await press(card, `${verbFor(owner, index)}…`);
    await card.getByLabel('Reason').fill(reason);
    owner.typed[index] = reason;
  };
  /** The last click of a decision. It takes effect only if the page was current. */
  const send = async (owner: Owner, index: number, button: string, decided: Decided): Promise<void> => {
    const isCurrent = owner.saw[index] === truth[index];
    await untilRefreshed(owner.page, () => press(cardOf(owner.page, index), button));
    if (isCurrent) {
      truth = truth.with(index, decided);
      owner.typed[index] = undefined;
    }
    owner.saw = truth;
    expect(vault.approvals.requests[index]!.state).toBe(truth[index]!.state);
    expect(await owner.page.getByText('was not applied').count()).toBe(isCurrent ? 0 : 1);
  };

  const actions = {
    type: async (owner: Owner, index: number, reason: string) => {
      if (owner.saw[index]!.state !== 'declined') await type(owner, index, reason);
    },
    decline: async (owner: Owner, index: number, reason: string) => {
      if (owner.saw[index]!.state === 'declined') return;
      if (owner.typed[index] === undefined) await type(owner, index, reason);
      await unfolded(owner.page, index);
      await send(owner, index, verbFor(owner, index), { state: 'declined', reason: owner.typed[index]! });
    },
    approve: async (owner: Owner, index: number) => {
      const seen = owner.saw[index]!;
      if (seen.state === 'approved' || (seen.state === 'waiting' && owner.typed[index] !== undefined)) return;
      const card = await unfolded(owner.page, index);
      if (seen.state === 'waiting') return send(owner, index, 'Approve', { state: 'approved' });
      if (seen !== truth[index]) return send(owner, index, 'Approve…', seen);
      await press(card, 'Approve…');
      await shows(card.getByRole('alert'), seen.reason!);
      return send(owner, index, 'Overturn and approve', { state: 'approved' });
    },
    reload: async (owner: Owner) => {
      await owner.page.reload();
      owner.saw = truth;
    },
    back: async ({ page }: Owner) => {
      await untilRefreshed(page, () => turnTo(page, 'Offers'));
      await page.goBack();
    },
    poll: async (owner: Owner) => {
      await untilRefreshed(owner.page, () => poll(owner.page));
      owner.saw = truth;
    },
    command: async (_owner: Owner, index: number) => {
      const { reason } = truth[index]!;
      const { code, err } = await vault.command('approve', String(index + 1));
      expect([code, err]).toEqual(reason === undefined ? [0, ''] : [1, expect.stringContaining(reason)]);
      if (reason === undefined) truth = truth.with(index, { state: 'approved' });
    },
  };

  const taken: string[] = [];
  for (const { who, index, action } of await fc.sample(fc.noBias(Step), { seed, numRuns: STEPS })) {
    taken.push(`${'AB'[who]} ${action} ${index + 1}`);
    await expect(actions[action](owners[who]!, index, `Reason ${taken.length}.`), taken.join()).resolves.not.toThrow();
    expect(vault.approvals.requests, taken.join()).toMatchObject(truth);
    for (const { page, saw, typed } of owners) {
      const expected = saw.map((seen, i) => ({ ...seen, typed: seen.state === 'declined' ? undefined : typed[i] }));
      const shown = () => Promise.all(saw.map((_, i) => shownOn(page, i)));
      await shows(page.locator('main'), 'Request 2');
      await expect.poll(shown, { message: taken.join() }).toEqual(expected);
    }
  }
});

/**
 * Tests `vault console` and `vault log` on alder's Vault, whatever was asked of it before. A script
 * stands in for `kubectl exec`, and runs the Vault's own program against its admin socket.
 */
import { readFile, writeFile } from 'node:fs/promises';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { ShownUse } from '@scs/console/internal/owner/shown-use.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import { activationCommands } from '@scs/vault/internal/activation/commands.ts';
import { socketPath, startAdmin } from '@scs/vault/internal/admin/socket.ts';
import { KeyManager } from '@scs/vault/internal/keys/key-file.ts';
import { SecretSource } from '@scs/vault/internal/keys/secret-source.ts';
import { Maintenance } from '@scs/vault/internal/maintenance.ts';
import { Issuer, rightsManifest } from '@scs/vault/testing/a-rights.ts';
import { keepAudience } from '@scs/vault/testing/an-audience.ts';
import { bundleVault } from '../../group/vault-program.ts';
import { offerNotes } from '../../group/enterprise.ts';
import { activate } from '../browser/activate.ts';
import { until } from '../masters/group.ts';
import { expectText, system, visit } from './rig.ts';
import { accessibilityViolationsOn } from './screen-checks.ts';

const HOSTILE = String.raw`U&"<img src=x>\001B[2J\202E"`;
const SHOPPERS = `SELECT age_group, count(DISTINCT subject) AS ${HOSTILE} FROM purchase
  WHERE purchase_day >= '2017-02-06' AND purchase_day < '2017-03-06' GROUP BY 1`;
const COFFEE = "SELECT count(DISTINCT subject) FROM purchase WHERE product_group = 'coffee'";

export const serveAdmin = async (ending: AsyncDisposableStack): Promise<void> => {
  const { store, manifest, approvals, uses } = system.contexts.get('alder')!;
  const data = system.at('alder/data');
  const common = { store, manifest: {}, log, now: Date.now };
  const keeper = new KeyManager(data, { preferred: new SecretSource(system.at('key'), 'alder'), others: [] });
  const upkeep = new Maintenance({ ...common, keeper, place: undefined });
  const activation = activationCommands({
    ...common,
    manifest: rightsManifest((await Issuer.make()).jwks),
    keyFolder: undefined,
  });
  const admin = await startAdmin({ store, approvals, uses, upkeep, activation }, socketPath(data), log);
  ending.defer(() => admin.close());
  manifest.rules = [{ actor: actorKey('roastery').address, statements: 'approved', budgetPercent: 60 }];
  ending.defer(() => void delete manifest.rules);
  const program = await bundleVault(system.at('pod'));
  const script = `#!/bin/sh
while [ "$1" != /app/main.mjs ]; do shift; done; shift
export NODE_COMPILE_CACHE='${system.at('compiled')}' SCS_DATA='${data}'
'${process.execPath}' '${program}' "$@" || { echo 'command terminated with exit code 1' >&2; exit 1; }`;
  await writeFile(system.at('kubectl'), script, { mode: 0o755 });
};

export const ownerTests = (): void => {
  const ending = new AsyncDisposableStack();
  let link: string;
  const open = async (screen: string, text: string | RegExp): Promise<Page> => {
    const page = await visit(link);
    await activate(page.getByRole('navigation').getByRole('link', { name: screen }));
    await expectText(page.locator('main'), text);
    return page;
  };
  const expectUsable = async (page: Page, name: string) =>
    expect.soft(await accessibilityViolationsOn(page, `owner-${name}`)).toEqual([]);
  const ask = (text: string, name: string): Promise<string> =>
    system.command(['sql', text, '--usage', 'personal', '--budget', '5%', '--name', name]).catch(String);
  const asOwner = (verb: string, ...args: string[]) => {
    const { kubeconfig, at } = system;
    const environment = { SCS_GENESIS: at('genesis.bin'), PATH: at('.') };
    return symphony(['vault', verb, 'shoppers', '-n', 'alder', '--kubeconfig', kubeconfig, ...args], { environment });
  };
  const vaultLog = (...args: string[]) => asOwner('log', ...args);

  beforeAll(async () => {
    await serveAdmin(ending);
    const { link: its, stop } = await system.startConsole('vault', 'console', 'shoppers', '-n', 'alder');
    ending.defer(stop);
    link = its;
  });
  afterAll(() => ending.disposeAsync());

  test('it shows nothing without its link, and says when no request waits', async () => {
    await using page = await open('Requests', 'No request waits');
    await expectUsable(page, 'no-requests');
    await using stranger = await visit(page.url());
    await expectText(stranger.locator('main'), 'This page needs its link');
    expect(await stranger.content()).not.toContain('shoppers');
  });

  test('C5: one statement is approved and another is declined, and their text stays text', async () => {
    expect(await ask(SHOPPERS, 'owner-first')).toContain('ApprovalPending');
    expect(await ask(COFFEE, 'owner-second')).toContain('ApprovalPending');
    await using page = await open('Requests', /Request 1 of roastery.*Request 2 of roastery/s);
    const card = (number: number) => page.getByRole('region', { name: `Request ${number} of roastery` });
    await expectText(card(1), String.raw`<img src=x>\u{1b}[2J\u{202e}`);
    await expectText(card(1), /retail\.purchase: .*age_group.*% of this Vault's budget for personal.*SYM/s);
    expect(await page.locator('main img').count()).toBe(0);
    await card(1).getByRole('checkbox', { name: 'purchase_day' }).check();
    await activate(card(2).getByRole('button', { name: 'Decline' }));
    await card(2).getByLabel('Reason').fill('=1+1 is not in our contract.');
    await expectUsable(page, 'requests');
    await activate(card(2).getByRole('button', { name: 'Decline' }));
    await expectText(page.locator('main'), /Request 2 is declined.*Decided/s);
    await activate(card(1).getByRole('button', { name: 'Approve' }));
    await expectText(page.locator('main'), /No request waits.*Declined.*Approved/s);
    await activate(page.locator('summary', { hasText: 'Approved' }));
    await expectUsable(page, 'decided');
    // A submitter plans for an approval only if the Vault has published its rule. With the rule
    // published earlier, the two commands above would have waited for the owners.
    await offerNotes(system.group, system.contexts.get('alder')!);
    await until('the rule is shown', async () =>
      (await system.command(['describe', 'purchase'])).includes('Only approved statements'),
    );
    expect(await ask(SHOPPERS.replace('02-06', '02-13'), 'owner-approved')).toContain('under_45');
  });

  test('vault log has all four uses, verified, and prints no control character', async () => {
    await system.settled('owner-approved');
    const { code, out, err } = await vaultLog('--limit', '4', '--submitter', 'roastery', '--verify', '-o', 'json');
    expect([code, err]).toEqual([0, 'Verified: 4. Not final yet: 0.']);
    const uses = JSON.parse(out) as ShownUse[];
    expect(uses).toMatchObject([
      { task: 'roastery/owner-approved', submitter: 'roastery', outcome: 'answered' },
      { task: expect.stringMatching(/owner-approved.*bounds/), outcome: 'answered', budgetPercent: 1 },
      { task: expect.stringContaining('owner-second'), outcome: 'declined', request: 2, microRho: '0', earnings: '0' },
      { task: expect.stringContaining('owner-first'), outcome: 'needs-approval', reason: 'request 1 is approved' },
    ]);
    expect(uses[0]?.columns?.toSorted()).toEqual(['retail.purchase.age_group', 'retail.purchase.purchase_day']);
    expect(Number(uses[0]?.earnings)).toBeGreaterThan(0);
    const printed = (await vaultLog('--limit', '3', '--verify')).out;
    expect(printed).toMatch(/^\S+ {2}roastery {2}answered {2}roastery\/owner-approved\n +statement +SELECT age_group/);
    expect(printed).toContain(String.raw`\u{1b}[2J\u{202e}`);
  });

  test('the log is filtered, verified and downloaded, and the overview adds it up', async () => {
    await using page = await open('Log', 'Answered');
    await activate(page.locator('summary').first());
    await expectText(page.getByRole('status'), 'Verified: the masters certified');
    await expectUsable(page, 'log');
    await page.getByLabel('Outcome').selectOption('declined');
    await expect.poll(() => page.locator('.entry').count()).toBe(1);
    const [file] = await Promise.all([
      page.waitForEvent('download'),
      activate(page.getByRole('button', { name: 'CSV' })),
    ]);
    expect(await readFile(await file.path(), 'utf8')).toMatch(/^time,.*\n.*,declined,.*coffee.*,'=1\+1 is not.*\n$/);
    await page.getByLabel('Reads the column').fill('nothing');
    await expectText(page.locator('main'), 'no column nothing');
    await activate(page.getByRole('link', { name: 'Overview' }));
    await expectText(page.getByRole('region', { name: 'Privacy budget' }), /Personal.*?roastery\s+[1-9][\d.]* % used/s);
    await expectText(page.getByRole('region', { name: 'Earnings' }), /roastery\s+\d+\s+[\d.]*[1-9][\d.]* SYM/);
    await expectText(page.getByRole('region', { name: 'People who consent' }), '300');
    await expectText(page.getByRole('region', { name: 'Backups' }), 'Its backups are not known here');
    await expectUsable(page, 'overview');
  });

  test('B4: submitter and owner both read of a suspension, and the owner ends it', async () => {
    const [{ uid, address }] = JSON.parse((await vaultLog('--task', 'owner-approved', '-o', 'json')).out) as [ShownUse];
    const { suspensions } = system.contexts.get('alder')!.store;
    await suspensions.add({ task: uid, submitter: address, code: 'OOMKilled', time: Date.now() });
    expect(await ask(SHOPPERS, 'owner-suspended')).toMatch(/has suspended the submitter.*vault resume/s);
    await using page = await open('Overview', 'roastery is suspended');
    await expectUsable(page, 'suspended');
    expect((await asOwner('resume')).out).toMatch(/^roastery is suspended.*owner-approved.*SELECT.*\(OOMKilled\)/s);
    expect((await asOwner('resume', '--submitter', 'roastery')).out).toBe('Vault shoppers serves roastery again.');
    expect((await asOwner('resume')).out).toBe('Vault shoppers has not suspended anybody.');
    expect((await vaultLog('--task', uid, '--verify')).out).toMatch(/an owner has resumed.*verified +ok/s);
  });

  test('T1: an offer is shown and withdrawn, on the page and by the command', async () => {
    await keepAudience(system.contexts.get('alder')!.store, 'regulars', [], actorKey('roastery').address);
    await using page = await open('Offers', 'Chosen by roastery');
    const card = page.getByRole('region', { name: 'roastery/regulars' });
    await card.getByLabel('Text').fill('-20 % on <b>coffee</b>');
    await card.getByLabel('Code').fill('BEANS');
    await card.getByLabel('Last day').fill('2020-01-01');
    await activate(card.getByRole('button', { name: 'Show the offer' }));
    await expectText(card, 'last day must be from');
    await expectUsable(page, 'new-offer');
    await card.getByLabel('Last day').fill('');
    await activate(card.getByRole('button', { name: 'Show the offer' }));
    await expectText(card, /-20 % on <b>coffee<\/b>.*BEANS/s);
    await expectUsable(page, 'offer');
    await activate(card.getByRole('button', { name: 'Withdraw' }));
    await expectText(card, 'Show the offer');

    const command = (...args: string[]) => asOwner('activate', '--task', 'regulars', ...args);
    expect((await command('--message', 'Tea', '--code', 'LEAVES')).out).toContain('find the offer on their page until');
    expect((await asOwner('audiences')).out).toContain('offer LEAVES until');
    expect((await command('--withdraw', '--code', 'LEAVES')).err).toContain('--withdraw takes only --task');
    expect((await command('--withdraw')).out).toBe('The offer is withdrawn.');
  });
};

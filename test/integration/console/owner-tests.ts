/**
 * Tests `vault console` on alder's Vault, whatever was asked of it before. A script
 * stands in for `kubectl exec`, and runs the Vault's own program against its admin socket.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import { activationCommands } from '@scs/vault/internal/activation/commands.ts';
import { socketPath, startAdmin } from '@scs/vault/internal/admin/socket.ts';
import { KeyManager } from '@scs/vault/internal/keys/key-file.ts';
import { SecretSource } from '@scs/vault/internal/keys/secret-source.ts';
import { Maintenance } from '@scs/vault/internal/maintenance.ts';
import { activate } from '../browser/activate.ts';
import { accessibilityViolationsOn } from './screen-checks.ts';
import type { ConsoleSystem } from './system.ts';

const MAIN = join(import.meta.dirname, '../../../vault/src/main.ts');

const serveAdmin = async (system: ConsoleSystem, ending: AsyncDisposableStack): Promise<void> => {
  const { store, manifest, approvals, uses } = system.contexts.get('alder')!;
  const data = system.at('alder/data');
  const common = { store, manifest: {}, log, now: Date.now };
  const keeper = new KeyManager(data, { preferred: new SecretSource(system.at('key'), 'alder'), others: [] });
  const upkeep = new Maintenance({ ...common, keeper, place: undefined });
  const activation = activationCommands({ ...common, keyFolder: undefined });
  const admin = await startAdmin({ store, approvals, uses, upkeep, activation }, socketPath(data), log);
  ending.defer(() => admin.close());
  manifest.rules = [{ actor: actorKey('roastery').address, statements: 'approved', budgetPercent: 60 }];
  ending.defer(() => void delete manifest.rules);
  const script = `#!/bin/sh
while [ "$1" != /app/main.mjs ]; do shift; done; shift
export NODE_COMPILE_CACHE='${system.at('compiled')}' SCS_DATA='${data}'
'${process.execPath}' '${MAIN}' "$@" || { echo 'command terminated with exit code 1' >&2; exit 1; }`;
  await writeFile(system.at('kubectl'), script, { mode: 0o755 });
};

const expectText = (on: Locator, text: string | RegExp) =>
  expect.poll(() => on.innerText(), { interval: 150 }).toMatch(text);

export const ownerTests = (rig: () => { system: ConsoleSystem; visit: (url: string) => Promise<Page> }): void => {
  const ending = new AsyncDisposableStack();
  let link: string;
  const open = async (screen: string, text: string | RegExp): Promise<Page> => {
    const page = await rig().visit(link);
    await activate(page.getByRole('navigation').getByRole('link', { name: screen }));
    await expectText(page.locator('main'), text);
    return page;
  };
  const expectUsable = async (page: Page, name: string) =>
    expect.soft(await accessibilityViolationsOn(page, `owner-${name}`)).toEqual([]);

  beforeAll(async () => {
    await serveAdmin(rig().system, ending);
    const { link: its, stop } = await rig().system.startConsole('vault', 'console', 'shoppers', '-n', 'alder');
    ending.defer(stop);
    link = its;
  });
  afterAll(() => ending.disposeAsync());

  test('it shows nothing without its link, and says when no request waits', async () => {
    await using page = await open('Requests', 'No request waits');
    await expectUsable(page, 'no-requests');
    await using stranger = await rig().visit(page.url());
    await expectText(stranger.locator('main'), 'This page needs its link');
    expect(await stranger.content()).not.toContain('shoppers');
  });
};

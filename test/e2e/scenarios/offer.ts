import { spawn } from 'node:child_process';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, test } from 'vitest';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { ensureKubectl } from '../../../tools/cluster/cluster.ts';
import { forward } from '../../../tools/demo/port-forward.ts';
import { until } from '../../../tools/demo/system.ts';
import { openBrowser } from '../../integration/browser/chromium.ts';
import { showAndWithdrawOffer } from '../../integration/owner/offer-steps.ts';
import { NAMED } from '../installation/people.ts';
import { scenario } from '../installation/scenario.ts';
import { inVault, PATIENCE_MS, system } from '../installation/system.ts';
import { luckinAudience } from '../installation/tasks.ts';

const PHONE_KEY = testKey('the phone of an audience member');

/** Runs the bundled plugin's console of cedar's Vault until `signal`, and returns its link. */
const startConsole = async (signal: AbortSignal): Promise<string> => {
  const { group, kubeconfig } = system;
  const PATH = `${dirname(await ensureKubectl())}:${process.env['PATH']}`;
  const child = spawn(
    join(group.bin, 'kubectl-symphony'),
    ['vault', 'console', 'shoppers', '-n', 'cedar', '--no-open'],
    {
      env: { ...process.env, PATH, KUBECONFIG: kubeconfig, SCS_GENESIS: group.genesisFile },
      stdio: ['ignore', 'pipe', 'inherit'],
      signal,
    },
  );
  // The signal's abort arrives as an error.
  child.on('error', () => undefined);
  for await (const link of createInterface(child.stdout)) return link;
  throw new Error('the console did not start');
};

export const offer = scenario("T1: an offer in the owners' console and on a person's page", () => {
  let task: string;

  test('the Vault keeps an audience, and a member has a key', async () => {
    task = await luckinAudience('offered');
    await until('cedar to keep the audience', PATIENCE_MS, async () =>
      (await inVault('cedar', 'audiences')).stdout.includes(task) ? true : undefined,
    );
    expect((await inVault('cedar', 'key', '--subject', NAMED.cedar, '--key', PHONE_KEY.publicKey)).stderr).toBe('');
  });

  // The Task's last pods may still be going, which makes Chromium drop its requests.
  test('she finds the offer, until the owner withdraws it', { retry: 2 }, async ({ onTestFinished }) => {
    const stop = new AbortController();
    onTestFinished(() => stop.abort());
    // An earlier attempt may have left its offer.
    await inVault('cedar', 'activate', '--task', task, '--withdraw');
    const host = await forward(system.kubeconfig, 'cedar', 'service/vault-shoppers-rights', 443, stop.signal);
    await using browser = await openBrowser();
    const owner = await browser.newPage();
    owner.setDefaultTimeout(120_000);
    await owner.goto(await startConsole(stop.signal));
    await showAndWithdrawOffer(browser, owner, 'roastery/offered', {
      address: `https://${host}/`,
      seed: PHONE_KEY.seed,
    });
    expect((await inVault('cedar', 'audiences')).stdout).not.toContain('offer SECOND-CUP');
  });
});

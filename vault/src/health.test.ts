/** Tests the public content of the health port (B4, C4). */
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { startHealth } from './health.ts';
import { bought, DOMAIN, fill, granted } from './testing/a-store.ts';
import { aStore } from './testing/store-for-test.ts';

test('C4: /metrics does not tell how often subjects act, nor how many were activated', async () => {
  const probes = await startHealth({
    host: '127.0.0.1',
    port: 0,
    health: () => ({ ready: true, reason: 'Serving', message: '' }),
    isAlive: () => true,
  });
  try {
    const { store } = await aStore({ onDuration: probes.timeStep });
    await fill(store, ['ann', 'bob'].map(bought), ['ann', 'bob'].map(granted));
    const metrics = async (): Promise<string> => (await fetch(`http://127.0.0.1:${probes.port}/metrics`)).text();
    const steps = async (): Promise<readonly string[]> =>
      (await metrics()).split('\n').filter((line) => line.startsWith('scs_vault_step'));
    const before = await steps();
    await store.consent({ subject: 'ann', usage: 'marketing', state: 'revoked', time: Date.now() });
    await store.addKey({ subject: 'ann', publicKey: actorKey('phone').publicKey, by: 'subject' });
    await store.write('activate', () => Promise.resolve());
    await store.erase('ann');
    // A checkpoint that DuckDB refuses is tried again after each of these steps.
    probes.timeStep('checkpoint', 1);
    probes.countCall('Release', 'ConsentChanged');
    expect(await metrics()).not.toMatch(/ConsentChanged/);
    expect(await steps()).toEqual(before);
    await store.reserve({
      task: 't',
      submitter: 'x',
      nonce: 't',
      domain: DOMAIN,
      usage: 'marketing',
      ask: 1n,
      limit: 9n,
    });
    expect(await steps()).toContain('scs_vault_step_seconds_count{step="reserve"} 1');
  } finally {
    await probes.close();
  }
});

const alerts = readFileSync(new URL('../../charts/scs-enterprise/templates/alerts.yaml', import.meta.url), 'utf8');

/** Evaluates the PromQL of VaultDown for one pod: equalities that are joined by `and` and `or`. */
const isVaultDown = (samples: readonly string[]): boolean => {
  const expression = /alert: VaultDown\s+expr: (.*)/.exec(alerts)![1]!;
  const holds = (equality: string): boolean => samples.includes(equality.replace(/\{.*\} ==/, ''));
  return expression.split(' or ').some((term) => term.split(' and ').every(holds));
};

test.each([
  ['serves', false, ['up 1', 'scs_vault_ready 1']],
  ['is not ready', true, ['up 1', 'scs_vault_ready 0']],
  ['does not answer', true, ['up 0']],
])("for a Vault that %s, the chart's alert VaultDown fires: %s", (_, fires, samples) => {
  expect(isVaultDown(samples)).toBe(fires);
});

test("C4: the chart's alerts on consents read the time from which a source is overdue", async () => {
  const probes = await startHealth({
    host: '127.0.0.1',
    port: 0,
    health: () => ({ ready: true, reason: 'SourceFailed', message: '' }),
    isAlive: () => true,
    sources: () => [
      { name: 'crm', state: 'Failed', overdueTime: '1970-01-02T00:00:00Z' },
      { name: 'shop', state: 'Current' },
    ],
  });
  onTestFinished(() => probes.close());
  const lines = (await (await fetch(`http://127.0.0.1:${probes.port}/metrics`)).text()).split('\n');
  for (const alert of ['VaultConsentsUnread', 'VaultConsentsOverdue']) {
    const figure = new RegExp(`alert: ${alert}\\s+expr: (\\w+)`).exec(alerts)![1]!;
    expect(lines.filter((line) => line.startsWith(figure))).toEqual([`${figure}{source="crm"} 86400`]);
  }
});

test.each([
  ['VaultRequestWaiting', 2],
  ['VaultSubmitterSuspended', 3],
  ['VaultLogDiffers', 4],
  ['VaultTableChangeWaiting', 1],
  ['VaultPolicyChangeWaiting', 1],
  ['VaultErasureWaiting', 1],
])("C5: the chart's alert %s reads a figure that the Vault tells", async (alert, value) => {
  const figure = new RegExp(`alert: ${alert}\\s+expr: (\\w+)`).exec(alerts)?.[1];
  const probes = await startHealth({
    host: '127.0.0.1',
    port: 0,
    health: () => ({ ready: true, reason: 'Serving', message: '' }),
    isAlive: () => true,
    waitingRequests: () => 2,
    suspendedSubmitters: () => 3,
    logDifferences: () => 4,
    isChangeWaiting: () => true,
    isPolicyWaiting: () => true,
    isErasureWaiting: () => true,
  });
  try {
    expect(await (await fetch(`http://127.0.0.1:${probes.port}/metrics`)).text()).toContain(`\n${figure} ${value}\n`);
  } finally {
    await probes.close();
  }
});

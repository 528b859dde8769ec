/**
 * C5 on the cluster, in the club's Vault. Its rules change, so no other scenario may use it.
 */
import { dirname } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Task, Vault } from '@scs/protocol/resources';
import { ensureKubectl } from '../../../tools/cluster/cluster.ts';
import { asRoastery } from '../../../tools/demo/report.ts';
import { until } from '../../../tools/demo/system.ts';
import { scenario } from '../installation/scenario.ts';
import { PATIENCE_MS, system } from '../installation/system.ts';

const club = (...args: string[]) => system.kubectl('-n', 'club', ...args);
const vault = async () => JSON.parse(await club('get', 'vault/members', '-o', 'json')) as Vault;
const revision = () => club('get', 'statefulset/vault-members', '-o', 'jsonpath={.status.updateRevision}');

/** Changes who may ask, and waits until the same pod enforces that. */
const permit = async (actors: readonly string[], rules: readonly object[] | null): Promise<void> => {
  const before = await revision();
  const patch = JSON.stringify({ spec: { actors, rules } });
  if ((await club('patch', 'vault/members', '--type=merge', '-p', patch)).includes('no change')) return;
  await until("the club's Vault to be Ready", PATIENCE_MS, async () => {
    const { metadata, status } = await vault();
    return (status?.state === 'Ready' && status.observedGeneration === metadata.generation) || undefined;
  });
  expect(await revision()).toBe(before);
};

const asOwner = async (verb: string, ...more: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await system.group.trySymphony(['vault', verb, 'members', ...more, '-n', 'club'], {
    KUBECONFIG: system.kubeconfig,
    PATH: `${dirname(await ensureKubectl())}:${process.env['PATH']}`,
  });
  expect(code, stdout + stderr).toBe(0);
  return stdout;
};
const requests = async (...more: string[]) =>
  JSON.parse(await asOwner('requests', '-o', 'json', ...more)) as {
    number: number;
    state: string;
    statement?: string;
  }[];

/** Returns the request that waits, once the Vault's status tells of it. */
const waiting = () =>
  until('a request to wait', PATIENCE_MS, async () =>
    (await vault()).status?.waitingRequests ? (await requests())[0] : undefined,
  );

/** Returns the answer, or the refusal. */
const ask = (statement: string, name: string): Promise<string> =>
  asRoastery(system, 'sql', statement, '--epsilon', '0.1', '--fresh', '--name', name).catch(String);
const MEMBERS = 'SELECT count(DISTINCT subject) AS members FROM brand.contact';

export const approvals = scenario("C5: the club's owners decide what may be asked", () => {
  beforeAll(async () => {
    await permit([], [{ actor: 'roastery', statements: 'approved' }]);
    await until('the roastery to see its rule', PATIENCE_MS, async () =>
      (await asRoastery(system, 'describe', 'brand.contact')).includes('Your rule in club/members') ? true : undefined,
    );
  }, PATIENCE_MS);
  afterAll(() => permit([system.group.addressOf('submitter-roastery')], null), PATIENCE_MS);

  test('a statement waits, is approved, and completes', async () => {
    const answer = ask(MEMBERS, 'approved');
    const { number, statement } = await waiting();
    expect(statement).toContain('brand.contact');
    await until(
      'an event',
      PATIENCE_MS,
      async () => (await club('get', 'events')).includes('ApprovalRequested') || undefined,
    );
    await until(
      'kubectl to show that the Task waits',
      PATIENCE_MS,
      async () =>
        /approved\S* .*accepted +WaitingForOwners/.test(await system.kubectl('get', 'tasks', '-n', 'roastery')) ||
        undefined,
    );
    await asOwner('approve', String(number));
    expect(await answer).toMatch(/^ *members/m);
    expect(await asOwner('log', '--outcome', 'answered', '--limit', '1', '--verify')).toMatch(
      /roastery +answered +roastery\/approved\S*\n +statement +SELECT .*brand\.contact/,
    );
  });

  test('another is declined and costs nothing', async () => {
    const answer = ask(`${MEMBERS} WHERE arm = 'sent'`, 'declined');
    await asOwner('decline', String((await waiting()).number), '--reason', 'It is not in our contract.');
    expect(await answer).toMatch(/It is not in our contract.*ApprovalDeclined/);
    const { status } = JSON.parse(await system.kubectl('get', 'task/declined', '-n', 'roastery', '-o', 'json')) as Task;
    expect([status?.state, Number(status?.fee?.charged ?? 0)]).toEqual(['rejected', 0]);
  });

  test('a withdrawn rule stops the next Task and ends its approval, and no request is lost', async () => {
    await permit([], null);
    expect(await ask(MEMBERS, 'shut-out')).toMatch(/club\/members .*permit/);
    const states = async () => (await requests('--all')).map(({ state }) => state);
    await until('the approval to end', PATIENCE_MS, async () => (await states()).includes('expired') || undefined);
    expect(await states()).toEqual(['expired', 'declined']);
  });
});

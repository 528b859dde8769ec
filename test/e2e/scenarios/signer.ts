/** The tools with which people apply unsigned Tasks: a shell, Helm, and server-side apply. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import type { Task } from '@scs/protocol/resources';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { ownQuestion, prepareShell } from '../../../tools/demo/own-question.ts';
import { campaign, manifestFile, type TaskManifest } from '../../../tools/demo/scenario.ts';
import { readAnswer, signedNameOf, untilAnswered } from '../../../tools/demo/signer.ts';
import { helm } from '../../../tools/demo/system.ts';
import type { SqlAnswer } from '../../../tools/demo/truth.ts';
import { tryRun } from '../../../tools/scripts/host/run.ts';
import { expectCounts, type CountResult } from '../examples/example.ts';
import { coffeeBuyers, trueCountsByAge } from '../examples/purchases.ts';
import { expectNearTruth } from '../examples/sql.ts';
import { RECEIPTS } from '../installation/people.ts';
import { scenario } from '../installation/scenario.ts';
import { system } from '../installation/system.ts';

const inRoastery = (...args: readonly string[]): Promise<string> => system.kubectl('-n', 'roastery', ...args);
const taskCalled = async (name: string): Promise<Task> =>
  JSON.parse(await inRoastery('get', 'task', name, '-o=json')) as Task;

export const ownQuestionScenario = scenario('the block that the demo prints last', () => {
  test('in a fresh shell it prints an answer near the truth, and the plugin works there', async () => {
    const env = { HOME: homedir(), PATH: '/usr/local/bin:/usr/bin:/bin' };
    await prepareShell(system);
    const script = `${ownQuestion(system.group)}\nkubectl symphony tables\nkubectl symphony account`;
    const { code, stdout, stderr } = await tryRun('bash', ['-e', '-o', 'pipefail', '-c', script], { env });
    expect(code, stderr).toBe(0);
    expect(stdout).toMatch(/^45_and_over,\d+[^]*^retail\.purchase .* 2017-01-01 to 2018-01-01[^]*escrow/im);
    const json = await readAnswer(system.kubectl, 'first-question', 'result.json');
    await expectNearTruth(system.data, (JSON.parse(json) as { statements: SqlAnswer[] }).statements, 0.15);
  });
});

const installChart = (name: string, task: TaskManifest): Promise<void> => {
  const folder = join(system.group.folder, 'charts', name);
  mkdirSync(join(folder, 'templates'), { recursive: true });
  writeFileSync(join(folder, 'Chart.yaml'), stringify({ apiVersion: 'v2', name, version: '1.0.0' }));
  writeFileSync(join(folder, 'templates/task.yaml'), stringify({ ...task, metadata: { name } }));
  return helm(system.as.roastery, 'install', name, folder, '--namespace=roastery', '--wait', '--timeout=6m');
};

export const chartWithTask = scenario('helm install --wait of a chart with a Task', () => {
  test('it succeeds only when the answer is there', async () => {
    // Helm keeps its releases in Secrets.
    await inRoastery('create', 'rolebinding', 'helm', '--clusterrole=edit', '--user=roastery');
    await installChart('charted', campaign());
    const answer = JSON.parse(await readAnswer(system.kubectl, 'charted', 'result.json')) as CountResult;
    expectCounts(answer, await trueCountsByAge(system.data, coffeeBuyers));
  });

  test('it fails for a Task that the masters reject', async () => {
    // Cedar's quota refuses this usage, which the signer can't know beforehand.
    const refused = campaign((spec) => {
      spec.usage = 'personal';
      spec.query = { domain: RECEIPTS, where: [] };
      spec.coordination = { quorum: 'all' };
    });
    await expect(installChart('rejected', refused)).rejects.toThrow(/status: Failed.*QuotaExceeded/);
    const { status } = await taskCalled('rejected');
    expect(status?.state, status?.message).toBe('rejected');
    expect(await inRoastery('get', 'secret', 'rejected-result', '--ignore-not-found')).toBe('');
  });
});

export const repeatedApply = scenario('a GitOps tool', () => {
  test('a second server-side apply changes nothing', async () => {
    const kubectl = await kubectlOf(system.as.roastery);
    const manifest = ['--server-side', '-f', await manifestFile(system, 'synced', campaign())];
    await kubectl('apply', ...manifest);
    await untilAnswered(system, 'synced');
    const signed = await signedNameOf(kubectl, 'synced');
    // The signer writes the status until the Task is settled.
    await inRoastery('wait', 'task/synced', '--for=jsonpath={.status.state}=completed', '--timeout=10m');
    const stored = async () => {
      const { metadata, spec } = await taskCalled('synced');
      const answer = await inRoastery('get', 'secret', 'synced-result', '-o=json');
      return { metadata: { ...metadata, resourceVersion: undefined }, spec, answer };
    };
    const before = await stored();
    await kubectl('apply', ...manifest);
    expect(await stored()).toEqual(before);
    expect(await kubectl.attempt('diff', ...manifest)).toMatchObject({ code: 0, stdout: '' });
    expect((await inRoastery('get', 'tasks', '-o=name')).match(/synced-.*/g)).toEqual([signed]);
  });
});

export const scheduledReport = scenario('a report on a schedule', () => {
  test('it shows its share and its next run, and a harmless edit pays nothing', async () => {
    const kubectl = await kubectlOf(system.as.roastery);
    const report = campaign();
    const apply = (more: object) =>
      kubectl.apply({
        ...report,
        metadata: { name: 'yearly', namespace: 'roastery' },
        spec: { ...report.spec, ...more },
      });
    await apply({ schedule: '0 6 29 2 *', timeZone: 'Asia/Tokyo' });
    const { status } = await untilAnswered(system, 'yearly');
    expect(status?.share?.perRun).toBe(status?.budget?.used);
    expect(await inRoastery('get', 'task', 'yearly')).toMatch(/ 0 6 29 2 \* +\d+\w+ +\d{4}-02-28T21:00:00Z /);

    await apply({ schedule: '0 7 29 2 *', timeZone: 'Asia/Tokyo', maxFee: '99' });
    const moved = status!.signer!.nextRunAt!.replace('T21', 'T22');
    await inRoastery('wait', 'task/yearly', `--for=jsonpath={.status.signer.nextRunAt}=${moved}`, '--timeout=5m');
    expect((await inRoastery('get', 'tasks', '-o=name')).match(/yearly-.*/g)).toEqual([status!.signer!.task]);
  });
});

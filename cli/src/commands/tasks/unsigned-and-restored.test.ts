/** `status`, `result` and `verify` of Tasks that the masters did not run: unsigned and restored. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { loadPostgres } from '@scs/client/postgres';
import { notFound, testApiServer } from '@scs/client/testing/api-server.ts';
import { symphony } from '../../testing/cli.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-other-tasks-'));
afterAll(() => rmSync(folder, { recursive: true }));

type Stored = Pick<Task, 'kind' | 'metadata'>;

const savedIn = (format: string, name: string) => {
  const at = (file: string) => join(import.meta.dirname, '../../testing', format, file);
  const { items } = JSON.parse(readFileSync(at(`${name}.saved`), 'utf8')) as { items: Stored[] };
  const task = items.findLast(({ kind }) => kind === 'Task') as Task;
  const run = async (objects: readonly Stored[], ...args: string[]) => {
    await using server = await testApiServer((path) => {
      const body = objects.find(({ kind, metadata }) => path.endsWith(`/${kind.toLowerCase()}s/${metadata.name}`));
      return body ? { body } : notFound('objects', path);
    });
    const kubeconfig = join(folder, 'kubeconfig');
    writeFileSync(kubeconfig, server.kubeconfig);
    const environment = { SCS_GENESIS: at('genesis.bin'), SCS_KEYS: at('keys') };
    return await symphony([...args, '--kubeconfig', kubeconfig], { environment });
  };
  const restored = {
    ...task,
    metadata: { ...task.metadata, uid: 'ab' },
    status: { state: 'rejected', reason: 'NonceReused' },
  };
  const maps = items.filter(({ kind }) => kind === 'ConfigMap');
  return { items, maps, restored, run, name: task.metadata.name };
};

describe('an unsigned Task', () => {
  const { items, run, name } = savedIn('format-4', 'query-count');
  const unsigned = (trueType: string, reason: string) => ({
    apiVersion: API_VERSION,
    kind: 'Task',
    metadata: { name: 'plain', namespace: 'retail' },
    spec: { class: 'query', coordination: { quorum: 'all' } },
    status: {
      signer: { task: name },
      conditions: ['Ready', 'Reconciling', 'Stalled'].map((type) => ({
        type,
        status: type === trueType ? 'True' : 'False',
        reason,
        message: 'So it is.',
        lastTransitionTime: '2030-01-01T00:00:00Z',
      })),
    },
  });

  test('has the result of its signed Task, but only once that is the answer', async () => {
    const { out } = await run(items, 'result', name);
    expect(await run([unsigned('Ready', 'Answered'), ...items], 'result', 'plain')).toMatchObject({ code: 0, out });
    const early = await run([unsigned('Reconciling', 'Submitted'), ...items], 'result', 'plain');
    expect([early.code, early.err]).toEqual([1, expect.stringContaining('is unsigned and waiting. So it is.')]);
  });

  test('result gives the whole cost if earlier Tasks were paid too', async () => {
    const answered = unsigned('Ready', 'Answered');
    const { fee } = (items.findLast(({ kind }) => kind === 'Task') as Task).status!;
    const printedFor = async (charged: string) => {
      const task = { ...answered, status: { ...answered.status, fee: { ...fee, charged } } };
      return (await run([task, ...items], 'result', 'plain')).err;
    };
    expect(await printedFor('97.304984')).toContain('The whole question cost 97.304984 SYM');
    expect(await printedFor(fee!.charged!)).not.toContain('whole question');
  });

  test('names a signed Task that is in another cluster', async () => {
    const { err } = await run([unsigned('Ready', 'Answered')], 'result', 'plain');
    expect(err).toContain(`in the masters' cluster is task/${name}. (TaskUnsigned)`);
  });

  test('without a signer, status says what to install', async () => {
    const unseen = { ...unsigned('', ''), status: {} };
    expect((await run([unseen], 'status', 'plain')).out).toMatch(/waiting \(NotObserved\)\nwhy .* chart scs-signer/);
  });

  test.each([
    ['Ready', 'Answered', { code: 0, out: 'So it is.' }],
    ['Stalled', 'BudgetExhausted', { code: 1, err: 'So it is. (BudgetExhausted)' }],
  ])('status --watch ends when it is %s', async (type, reason, outcome) =>
    expect(await run([unsigned(type, reason)], 'status', 'plain', '--watch')).toMatchObject(outcome),
  );
});

describe('a result from a backup of the cluster', () => {
  beforeAll(async () => void (await loadPostgres()), 120_000);

  describe.each([
    ['format-7', 'sql-limited', true],
    ['format-5', 'fit-linear', true],
    ['format-4', 'query-count', false],
  ])('%s %s, with its Task: %s', (format, file, hasTask) => {
    const { items, maps, restored, run, name } = savedIn(format, file);
    test.each(['result', 'verify'])('%s prints what it did before', async (command) => {
      const { out } = await run(items, command, name);
      const after = await run(hasTask ? [restored, ...maps] : maps, command, name);
      expect(after).toEqual({ code: 0, out, err: expect.stringContaining('restored copy') as unknown });
    });
  });

  test('is not the answer of another Task of that name', async () => {
    const { maps, restored, run, name } = savedIn('format-7', 'sql-text');
    const other = { ...restored, spec: savedIn('format-7', 'sql-limited').restored.spec };
    expect((await run([other, ...maps], 'result', name)).err).toContain('(NoResult)');
  });

  test('says what the backup lacks', async () => {
    const { maps, restored, run, name } = savedIn('format-5', 'fit-linear');
    expect((await run(maps, 'result', name)).err).toContain('Restore the Task too');
    expect((await run([restored, ...maps.slice(1)], 'result', name)).err).toContain(maps[0]!.metadata.name);
  });
});

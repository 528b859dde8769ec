/**
 * `masters` reports on the group only if it reached the masters. Otherwise it says why and exits 1.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { forbidden, notFound, testApiServer, type FakeApiResponse } from '@scs/client/testing/api-server.ts';
import { symphony, type CliRun } from '../../testing/cli.ts';
import { links } from '../../testing/master-links.ts';

let folder: string;
beforeAll(() => (folder = mkdtempSync(join(tmpdir(), 'scs-masters-'))));
afterAll(() => rmSync(folder, { recursive: true }));

/** `answers` has the response to a request for a master's metrics, by namespace. */
const masters = async (
  answers: Readonly<Record<string, (pod: string) => FakeApiResponse | 'hang up'>>,
  ...args: string[]
): Promise<CliRun> => {
  await using server = await testApiServer((path) => {
    const [, namespace = '', pod = ''] =
      /^\/api\/v1\/namespaces\/([^/]+)\/pods\/([^/:]+):8080\/proxy\/metrics$/.exec(path) ?? [];
    return answers[namespace]?.(pod) ?? notFound('pods', pod);
  });
  const file = join(folder, 'kubeconfig');
  writeFileSync(file, server.kubeconfig);
  return await symphony(['masters', '--kubeconfig', file, ...args]);
};
const fine = (): FakeApiResponse => ({ body: 'scs_log_height 12\n' });
const linked = (): FakeApiResponse => ({ body: `scs_log_height 12\n${links()}` });
const denied = (namespace: string) => (pod: string) =>
  forbidden(
    `pods "${pod}" is forbidden: User "roastery" cannot get resource "pods/proxy" in API group "" in the namespace "${namespace}"`,
  );

test('looks in scs without -n, then in the namespace of the context', async () => {
  for (const namespace of ['scs', 'retail'])
    expect(await masters({ [namespace]: linked })).toMatchObject({
      code: 0,
      out: expect.stringContaining('One of three may fail.'),
      err: '',
    });
});
test('masters that are not there say nothing of the group', async () => {
  expect(await masters({})).toEqual({
    code: 1,
    out: '',
    err: 'There are no masters in namespace scs. Where they are, say with -n NAMESPACE. (NotFound)',
  });
  expect((await masters({ scs: fine }, '-n', 'elsewhere')).err).toContain('no masters in namespace elsewhere');
});
test('nor does a missing right: who lacks which one', async () => {
  const { code, out, err } = await masters({ scs: denied('scs') }, '-o', 'json');
  expect([code, out]).toEqual([1, '']);
  expect(err).toBe(
    'The API server refused pod scs/scs-master-0-0: not allowed. pods "scs-master-0-0" is forbidden: User "roastery" cannot get resource "pods/proxy" in API group "" in the namespace "scs" (Forbidden)',
  );
  expect(await masters({ scs: denied('scs'), retail: fine })).toMatchObject({ code: 0, err: '' });
});
test('one that is away does', async () => {
  const two = (pod: string): FakeApiResponse => (pod === 'scs-master-1-0' ? notFound('pods', pod) : fine());
  const { code, out, err } = await masters({ scs: two });
  expect([code, err]).toEqual([0, 'master 1: there is no pod scs-master-1-0 in namespace scs.']);
  expect(out).toContain('Two of three take part');
});
test("masters on other nodes than the API server's may be behind a NetworkPolicy", async () => {
  const { out, err } = await masters({ scs: (pod) => (pod === 'scs-master-0-0' ? fine() : 'hang up') });
  expect(err).toContain('networkPolicy.apiServerFrom');
  expect(out).not.toContain('read-only');
});
test.each([
  ['heard', 'Master 1 does not answer here, but the others hear it.', true],
  ['refused', 'Two of three take part', false],
])('a silent master whose peers report it as %s', async (state, verdict, isPolicyNamed) => {
  const series = [0, 2].map((from) => `scs_master_link{from="${from}",to="1",state="${state}"} 1\n`);
  const peer = { body: `scs_log_height 12\n${series.join('')}` };
  const { out, err } = await masters({ scs: (pod) => (pod === 'scs-master-1-0' ? 'hang up' : peer) });
  expect(out).toContain(verdict);
  expect(err.includes('networkPolicy.apiServerFrom')).toBe(isPolicyNamed);
});
test('an API server that does not answer is named, not the group', async () => {
  const { code, out, err } = await masters({ scs: () => 'hang up', retail: () => 'hang up' });
  expect([code, out, err]).toEqual([1, '', expect.stringContaining('(ClusterUnreachable)')]);
});

import { expect, test } from 'vitest';
import { forbidden, notFound, type FakeApiResponse } from '@scs/client/testing/api-server.ts';
import { aCluster } from '@scs/client/testing/surroundings.ts';
import type { Pod } from '@scs/operator/check-pod';
import { anInvocation } from '../testing/an-invocation.ts';
import { runGuest } from './run-guest.ts';

const metadata = { name: 'check', uid: 'u' };
const pod: Pod = { metadata, spec: { containers: [], nodeName: 'n' } };
const READY = { body: { ...pod, status: { conditions: [{ type: 'Ready', status: 'True' }] } } };
const [OK, GONE, DENIED] = [{ body: {} }, notFound('pods', 'check'), forbidden('no right')];
const ATTESTED = { attestation: { kind: 'sev-snp', report: '00', collateral: [] } };
const FAULT = { fault: { code: 'TeeUnknown', message: 'none' } };
const NODE_INFO = { kubeletVersion: 'a', containerRuntimeVersion: 'b', kernelVersion: 'c', osImage: 'd' };
const LABELS = { 'feature/cpu-security.tdx': 'true', 'katacontainers.io/kata-runtime': 'true' };
const text = (body: object): FakeApiResponse => ({ body: JSON.stringify(body) });

/** `/pods/check` answers the look at the pod, its deletion, and the looks after that. */
const aRun = async (routes: Parameters<typeof aCluster>[0] = {}, interruptAt?: string) => {
  const { kubeconfig, requests } = await aCluster({
    '/nodes/n': { body: { metadata: { labels: { ...LABELS, team: 'x' } }, status: { nodeInfo: NODE_INFO } } },
    '/pods': { body: pod },
    '/networkpolicies': OK,
    '/pods/check': [READY, OK, GONE],
    '/events': { body: { items: [] } },
    '/report-ab': text(ATTESTED),
    ...routes,
  });
  const interrupt = new AbortController();
  const said: string[] = [];
  const err = (line: string): void => {
    said.push(line);
    if (interruptAt && line.startsWith(interruptAt)) interrupt.abort();
  };
  const invocation = anInvocation({ kubeconfig }, { signal: interrupt.signal, err });
  const run = await runGuest(invocation, { namespace: 'alder', node: 'n', pod, nonce: 'ab' }).catch(
    (error: unknown) => error,
  );
  return {
    run,
    said,
    requests,
    lines: requests.map(({ line }) => line.replace(/\/api.*?v1(\/namespaces\/alder)?/, '')),
  };
};

test('the pod has a deadline and its own way in, and both are gone when the check ends', async () => {
  const { run, said, requests, lines } = await aRun({ '/pods/check': [READY, OK, READY, GONE] });
  expect(run).toEqual({
    node: { name: 'n', ...NODE_INFO, labels: LABELS },
    pod: READY.body,
    events: [],
    report: ATTESTED,
  });
  expect(lines).toEqual([
    'GET /nodes/n',
    'POST /pods',
    'POST /networkpolicies',
    'GET /pods/check',
    'GET /events',
    'GET /pods/check:8080/proxy/report-ab',
    'DELETE /pods/check',
    'DELETE /networkpolicies/check',
    'GET /pods/check',
    'GET /pods/check',
  ]);
  expect(requests[1]!.body).toEqual({ metadata, spec: { ...pod.spec, activeDeadlineSeconds: 900 } });
  expect(requests[2]!.body).toEqual({
    metadata: { name: 'check', ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', ...metadata }] },
    spec: {
      podSelector: { matchLabels: { 'app.kubernetes.io/instance': 'check' } },
      policyTypes: ['Ingress'],
      ingress: [{ ports: [{ port: 8080, protocol: 'TCP' }] }],
    },
  });
  expect(requests[4]!.query).toEqual({ fieldSelector: 'involvedObject.uid=u' });
  expect(said).toEqual(['Asking the guest for a report.', 'Deleting pod alder/check.']);
});

test('the rights to nodes, events and NetworkPolicies are optional', async () => {
  const paths = ['/nodes/n', '/events', '/networkpolicies', '/networkpolicies/check'];
  const { run, said } = await aRun(Object.fromEntries(paths.map((path) => [path, DENIED])));
  expect(run).toEqual({ node: { name: 'n', labels: {} }, pod: READY.body, events: [], report: ATTESTED });
  expect(said).toHaveLength(2);
});

test('a node without labels or versions is checked too', async () => {
  for (const body of [{}, { metadata: {}, status: {} }])
    expect((await aRun({ '/nodes/n': { body } })).run).toMatchObject({ report: ATTESTED });
});

test.each<[FakeApiResponse, object]>([
  [DENIED, { failure: { reason: 'ObjectRefused', message: expect.stringContaining('no right') } }],
  [{ status: 422, body: { kind: 'Status', message: 'invalid' } }, { failure: { reason: 'ObjectRefused' } }],
  [{ body: { ...pod, spec: { ...pod.spec, hostNetwork: true } } }, { failure: { reason: 'PodMutated' } }],
  [
    { body: { ...pod, spec: { ...pod.spec, containers: [{ name: 'injected' }] } } },
    { failure: { reason: 'PodMutated' } },
  ],
  [notFound('namespaces', 'alder'), { code: 'NotFound', message: expect.stringContaining('alder') }],
])('a pod that is refused or changed is not waited for: %#', async (created, outcome) => {
  const { run, said, lines } = await aRun({ '/pods': created, '/pods/check': GONE });
  expect(run).toMatchObject(outcome);
  expect([said, lines.at(-1), lines.includes('GET /pods/check')]).toEqual([[], 'DELETE /pods/check', false]);
});

const anEvent = (reason: string, second: number) => ({
  reason,
  message: `second ${second}`,
  lastTimestamp: new Date(second * 1000).toISOString(),
});

test('a guest that does not start is explained by its latest event, and not asked', async () => {
  const items = [2, 3, 1].map((second) => anEvent('FailedCreatePodSandBox', second));
  const { run } = await aRun({ '/pods/check': [{ body: pod }, GONE], '/events': { body: { items } } });
  expect(run).toMatchObject({
    failure: { reason: 'SandboxFailed', message: expect.stringMatching(/^second 3/) },
    events: [{ message: 'second 1' }, { message: 'second 2' }, { message: 'second 3' }],
  });
  expect(run).not.toHaveProperty('report');
});

test.each([
  [[], 'Waiting for pod alder/check.'],
  [[1, 2, 3], 'Waiting for pod alder/check. second 3'],
])('the wait shows the last of the events %j, and an interrupt ends it', async (seconds, line) => {
  const items = seconds.map((second) => anEvent('Pulling', second));
  const routes = { '/pods/check': { body: pod }, '/events': { body: { items } } };
  const { run, said, lines } = await aRun(routes, 'Waiting');
  expect([run, said]).toMatchObject([{ code: 'Interrupted' }, [line, 'Deleting pod alder/check.']]);
  expect(lines.at(-1)).toBe('DELETE /networkpolicies/check');
});

test.each<[FakeApiResponse, FakeApiResponse, object | undefined, string | undefined]>([
  [text(FAULT), { body: 'raw' }, FAULT, 'raw'],
  [text(FAULT), DENIED, FAULT, undefined],
  [text({ ...ATTESTED, ...FAULT }), { body: 'raw' }, { ...ATTESTED, ...FAULT }, undefined],
  [text({ quote: '' }), { body: 'raw' }, undefined, '{"quote":""}'],
  [{ body: 'older' }, { body: 'raw' }, undefined, 'older'],
  [
    DENIED,
    { body: 'raw' },
    { fault: { code: 'Forbidden', message: expect.stringContaining('pods/proxy') } },
    undefined,
  ],
])("the guest's own answer is kept only without an attestation: %#", async (answer, raw, report, evidence) => {
  const { run } = await aRun({ '/report-ab': answer, '/evidence': raw });
  expect(run).toEqual({ node: expect.anything(), pod: READY.body, events: [], report, evidence });
});

test('an interrupt is not reported as a fault of the guest', async () => {
  expect((await aRun({}, 'Asking')).run).toMatchObject({ code: 'Interrupted' });
});

test('a pod that cannot be deleted is named', async () => {
  const { run, said } = await aRun({ '/pods/check': [READY, DENIED] });
  expect([run, said.at(-1)]).toMatchObject([
    { report: ATTESTED },
    'The pod may be left: kubectl -n alder delete pod check',
  ]);
});

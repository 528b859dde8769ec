import { expect, test } from 'vitest';
import { forbidden } from '@scs/client/testing/api-server.ts';
import { failureOf } from '@scs/client/testing/stubs.ts';
import { aCluster } from '@scs/client/testing/surroundings.ts';
import { anInvocation } from '../testing/an-invocation.ts';
import { aSettlement, listOf } from '../testing/paid-objects.ts';
import { readBatchContents, readNamespace } from './statement-sources.ts';

const CHALLENGE = {
  metadata: { name: 'doubt' },
  spec: { challenger: '0xa' },
  status: { bond: '4', bondState: 'locked' },
};
const NEW_CHALLENGE = { metadata: { name: 'new' }, spec: {} };
const ROUTES = {
  '/namespaces/retail/tasks': listOf(),
  '/namespaces/retail/challenges': listOf(CHALLENGE, { metadata: {}, spec: {} }, NEW_CHALLENGE),
  '/namespaces/retail/events': listOf({ involvedObject: { uid: 'u', name: 'spend' } }, { involvedObject: {} }),
};
const asking = async (routes: Parameters<typeof aCluster>[0]) => {
  const { kubeconfig, requests } = await aCluster(routes);
  return { invocation: anInvocation({ kubeconfig }), requests };
};

test('a namespace shows its challenges and cancelled Tasks, without the malformed ones', async () => {
  const { invocation, requests } = await asking(ROUTES);
  expect(await readNamespace(invocation)).toEqual({
    namespace: 'retail',
    tasks: [],
    challenges: [CHALLENGE, { ...NEW_CHALLENGE, status: {} }],
    cancelled: new Map([['u', 'spend']]),
  });
  expect(requests.find(({ line }) => line.endsWith('/events'))?.query).toEqual({
    fieldSelector: 'involvedObject.kind=Task,reason=Cancelled',
  });
});

test('a user who may not read events gets no names of cancelled Tasks', async () => {
  const { invocation } = await asking({ ...ROUTES, '/namespaces/retail/events': forbidden('no') });
  expect((await readNamespace(invocation)).cancelled).toEqual(new Map());
});

test.each(['challenges', 'events'])('a failure to list the %s is not taken for an empty list', async (plural) => {
  const { invocation } = await asking({ ...ROUTES, [`/namespaces/retail/${plural}`]: { status: 400, body: {} } });
  expect(await failureOf(() => readNamespace(invocation))).toContain(`the ${plural} of retail`);
});

test('the contents of those batches are read that the masters still show', async () => {
  const { body } = aSettlement({});
  const { invocation } = await asking({
    'settlement-1': aSettlement({ tasks: ['a', 'b'] }),
    'settlement-2': aSettlement({ tasks: [], bonds: ['c'] }),
    'settlement-3': forbidden('no'),
    'settlement-4': aSettlement({}),
    'settlement-5': { body: { ...body, status: {} } },
    'settlement-6': { body: { spec: body.spec } },
  });
  expect(await readBatchContents(invocation, [1n, 2n, 3n, 4n, 5n, 6n, 7n])).toEqual(
    new Map([
      [1n, { tasks: ['a', 'b'], bonds: [] }],
      [2n, { tasks: [], bonds: ['c'] }],
    ]),
  );
});

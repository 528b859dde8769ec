import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { attestationAgent, type Attester } from './attestation-agent.ts';

const ENABLED = 'agent.guest_components_rest_api=attestation';

const anAgent = async (changes: Partial<Attester>) => {
  const server = attestationAgent({ kernelParams: ENABLED, reportMs: 0, evidence: async (data) => data, ...changes });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const get = async (path: string) => {
    const answer = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`);
    return [answer.status, await answer.text()];
  };
  return { server, get };
};

test.each([
  [ENABLED, '/aa/evidence?runtime_data=_wE&encoding=base64', 200, 'ff01'.padEnd(128, '0')],
  [ENABLED, '/aa/evidence?runtime_data=_wE', 200, '5f7745'.padEnd(128, '0')],
  [ENABLED, '/aa/evidence?runtime_data=_wE=&encoding=base64', 400, 'BAD REQUEST'],
  [ENABLED, '/aa/evidence?runtime_data=ff01&encoding=hex', 400, 'BAD REQUEST'],
  [ENABLED, '/aa/evidence', 400, 'BAD REQUEST'],
  [ENABLED, `/aa/evidence?runtime_data=${'x'.repeat(65)}`, 500, 'Report data must be no more than 64 bytes'],
  [ENABLED, '/evidence', 404, 'URL NOT FOUND'],
  ['', '/aa/evidence?runtime_data=x', 404, 'Attestation Feature Not Enabled'],
])('with the kernel parameters %j, %s gets %d', async (kernelParams, path, status, body) => {
  const { get } = await anAgent({ kernelParams });
  expect(await get(path)).toEqual([status, body]);
});

test('the device makes one report at a time, and goes on after a failure', async () => {
  const isAllAsked = Promise.withResolvers<void>();
  const steps: string[] = [];
  const evidence = async (): Promise<string> => {
    steps.push('begin');
    await isAllAsked.promise;
    await setImmediate();
    if (steps.push('end') === 2) throw new Error('Failed to get attestation report');
    return 'evidence';
  };
  const { server, get } = await anAgent({ evidence });
  let asked = 0;
  server.on('request', () => ++asked === 3 && isAllAsked.resolve());
  const answers = await Promise.all([1, 2, 3].map((n) => get(`/aa/evidence?runtime_data=${n}`)));
  expect(steps).toEqual(['begin', 'end', 'begin', 'end', 'begin', 'end']);
  expect(answers.map(String).toSorted()).toEqual([
    '200,evidence',
    '200,evidence',
    '500,Failed to get attestation report',
  ]);
});

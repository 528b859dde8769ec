import { startReportData, type Attestation } from '@scs/protocol/attestation';
import { expect, onTestFinished, test } from 'vitest';
import { EnclaveFault, PassingFault } from '../fault.ts';
import { serveEvidence } from './evidence-server.ts';
import type { TsmEntry } from './hardware.ts';
import { makeStartReport } from './start-report.ts';

const NONCE = 'ab'.repeat(32);

/** Its kernel answers with the data that it was given, which is no report. */
const aSidecar = async (faults: Partial<TsmEntry> = {}) => {
  let given: unknown;
  const entry: TsmEntry = {
    write: async (_, content) => void (given = content),
    read: async (name) =>
      Buffer.from(name === 'outblob' ? Buffer.from(given as Uint8Array).toString('hex') : 'tdx_guest'),
    remove: async () => undefined,
    ...faults,
  };
  const machine = { openEntry: async () => entry, agent: '', collateral: '' };
  const { port, close } = await serveEvidence(machine, { SCS_HEALTH_LISTEN: '127.0.0.1:0' } as never);
  onTestFinished(close);
  return async (path: string) => {
    const reply = await fetch(`http://127.0.0.1:${port}/${path}`);
    expect(reply.headers.get('content-type')).toBe('text/plain');
    return [reply.status, await reply.text()];
  };
};

test.each([
  ['livez', 200, /^ok\n$/],
  ['readyz', 200, /^ok\n$/],
  [`evidence-${NONCE}`, 200, /^ff010{124}$/],
  [`report-${NONCE}`, 200, /^{"fault":{"code":"TeeUnknown","message":"The guest gave neither/],
  [`report-${NONCE}0`, 404, /^not found\n$/],
  [`report-g${NONCE}`, 404, /^not found\n$/],
  ['report', 404, /^not found\n$/],
  [`other-${NONCE}`, 404, /^not found\n$/],
])('A2: /%s answers %i', async (path, status, body) => {
  expect(await (await aSidecar())(path)).toEqual([status, expect.stringMatching(body)]);
});

test("a kernel's error, or another request in between, gives no evidence", async () => {
  const busy = await aSidecar({ write: () => Promise.reject(Object.assign(new Error('secret'), { code: 'EBUSY' })) });
  expect(await busy('evidence')).toEqual([503, "The guest's kernel made no report (EBUSY)."]);
  let generation = 0;
  const raced = await aSidecar({
    read: async (name) => Buffer.from(name === 'generation' ? `${generation++}` : 'tdx_guest'),
  });
  expect(await raced('evidence')).toEqual([503, 'Another report was asked for meanwhile.']);
});

test.each([
  [new PassingFault('ReportUnavailable', 'Busy.'), 3],
  [new EnclaveFault('TeeUnknown', 'None.'), 1],
])('a start report gives up on %s after %i attempts', async (error, attempts) => {
  const asked: string[] = [];
  const report = (data: string): Promise<Attestation> => {
    asked.push(data);
    return Promise.reject(error);
  };
  expect(await makeStartReport({ report }, {} as never, NONCE)).toEqual({
    fault: { code: error.code, message: error.message },
  });
  expect(asked).toEqual(Array.from({ length: attempts }, () => startReportData(NONCE)));
});

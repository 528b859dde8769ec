/** Tasks attest through a guest's agent whose device makes one report at a time, and sometimes none. */
import { createServer } from 'node:http';
import { reportData } from '@scs/protocol/attestation';
import { A_SLICE } from '@scs/protocol/testing/enclaves/hardware.ts';
import { attestSnp, testChip } from '@scs/protocol/testing/enclaves/snp-certificates.ts';
import { MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { attestationAgentReply } from '@scs/proto/testing/guest-evidence.ts';
import { close, listen, type Clock } from '@scs/runtime';
import { fakeClock, skippingClock } from '@scs/runtime/testing/fake-clock.ts';
import { expect, onTestFinished, test, vi } from 'vitest';
import { attestWithRetry, type EnclaveSession } from '../session.ts';
import { hardwareReport } from './hardware.ts';
import type { Tee } from './tee.ts';

const chip = testChip('c1'.repeat(64), 1n, { bits: 1536 });
const reportOf = (data: string, fields = {}) =>
  attestationAgentReply(attestSnp(chip, A_SLICE, MEASUREMENT, { reportData: data, ...fields }));

type Reply = readonly [status: number, body: string] | 'hang up';

/** `answer` gets the request's number, from 1. If it gives nothing, the agent makes a good report. */
const aGuest = async (answer: (request: number) => Promise<Reply | void> | Reply | void) => {
  const asked: string[] = [];
  const server = createServer((request, response) => {
    const given = new URLSearchParams(request.url!.split('?')[1]).get('runtime_data')!;
    const data = Buffer.from(given, 'base64url').toString('hex').padEnd(128, '0');
    void Promise.resolve(answer(asked.push(data))).then((scripted) => {
      const reply = (scripted as Reply | undefined) ?? [200, reportOf(data)];
      return reply === 'hang up' ? response.destroy() : response.writeHead(reply[0]).end(reply[1]);
    });
  });
  const agent = `http://127.0.0.1:${await listen(server, { host: '127.0.0.1', port: 0 })}`;
  onTestFinished(() => close(server));
  const machine = { agent, collateral: '', openEntry: () => Promise.resolve(undefined) };
  const tee: Pick<Tee, 'attest'> = { attest: (identity, stop) => hardwareReport(reportData(identity), machine, stop) };
  const attest = (task = '00-11', signal = new AbortController().signal, clock: Clock = skippingClock()) => {
    const session = { ...A_SLICE, task, genesisDigest: A_SLICE.genesis, keys: A_SLICE, tee, signal, clock };
    return attestWithRetry({ ...session, log: { warn: () => undefined } } as unknown as EnclaveSession);
  };
  return { asked, attest };
};

/** Lets the requests' timeouts run on `clock`. */
const timeOutBy = (clock: Clock): void => {
  const spy = vi.spyOn(AbortSignal, 'timeout').mockImplementation((ms) => {
    const timeout = new AbortController();
    void clock.sleep(ms).then(() => timeout.abort());
    return timeout.signal;
  });
  onTestFinished(() => spy.mockRestore());
};

test.each([16, 64])('%i tasks at once succeed at three seconds a report, each with one request', async (count) => {
  const clock = fakeClock(0);
  timeOutBy(clock);
  let isBusy = false;
  const { asked, attest } = await aGuest(async () => {
    if (isBusy) return [500, 'Device or resource busy'];
    isBusy = true;
    await clock.sleep(3_000);
    isBusy = false;
    return undefined;
  });
  const attested = Promise.all(Array.from({ length: count }, (_, i) => attest(`00-${i}`)));
  for (let i = 0; i < count; i++) clock.advance(await clock.untilSleeping((ms) => ms === 3_000));
  expect(new Set((await attested).map((one) => one?.report)).size).toBe(count);
  expect(asked).toHaveLength(count);
});

test('a request that hangs holds up the queue only until its timeout, and is then repeated', async () => {
  const clock = fakeClock(0);
  timeOutBy(clock);
  const { asked, attest } = await aGuest((request) =>
    request === 1 ? new Promise<void>(() => clock.advance(60_000)) : undefined,
  );
  await Promise.all([attest('00-01'), attest('00-02')]);
  expect(asked).toEqual([asked[0], expect.not.stringContaining(asked[0]!), asked[0]]);
});

test('a task that ends while it waits takes no report', async () => {
  const cancelled = new AbortController();
  const { asked, attest } = await aGuest(() => cancelled.abort());
  const [first, second] = await Promise.all([attest('00-01'), attest('00-02', cancelled.signal)]);
  expect([first?.kind, second, asked.length]).toEqual(['sev-snp', undefined, 1]);
});

test.each<[Reply, string, string]>([
  [[500, 'Device or resource busy'], 'ReportUnavailable', 'answers 500 (Device or resource busy)'],
  [[200, '{"cc_eventlog":null,"quote":""}'], 'ReportUnavailable', 'PCCS'],
  ['hang up', 'TeeUnknown', 'runtimeClassName'],
])('%j is retried, and named if it lasts', async (reply, code, words) => {
  const passing = await aGuest((request) => (request < 10 ? reply : undefined));
  expect(await passing.attest()).toMatchObject({ kind: 'sev-snp' });
  const lasting = await aGuest(() => reply);
  await expect(lasting.attest()).rejects.toMatchObject({ code, message: expect.stringContaining(words) });
  expect(lasting.asked).toHaveLength(10);
});

/** The crate `sev` 9.0.0 gives null for the components that Venice's TCB lacks. */
const ofVenice = reportOf('00'.repeat(64), { version: 6, cpuid: '1a5000' }).replaceAll(
  /"(bootloader|microcode)":\d+/g,
  '"$1":null',
);

test.each<[string, Reply]>([
  ['kernel_params', [404, 'Attestation Feature Not Enabled']],
  ['EPYC Venice', [200, ofVenice]],
])('a fault that names %s is final at once', async (words, reply) => {
  const { asked, attest } = await aGuest(() => reply);
  await expect(attest()).rejects.toMatchObject({ code: 'TeeUnknown', message: expect.stringContaining(words) });
  expect(asked).toHaveLength(1);
});

test('an agent that never answers is named with its timeout', async () => {
  const clock = fakeClock(0);
  timeOutBy(clock);
  const { attest } = await aGuest(() => new Promise<void>(() => clock.advance(60_000)));
  await expect(attest()).rejects.toMatchObject({
    code: 'ReportUnavailable',
    message: expect.stringContaining('its attestation agent made no report in 60 s.'),
  });
});

test("an agent's long error is cut, and evidence of another kind is final", async () => {
  await expect((await aGuest(() => [500, 'x'.repeat(201)])).attest()).rejects.toThrow(`(${'x'.repeat(200)})`);
  const { asked, attest } = await aGuest(() => [200, '{}']);
  await expect(attest()).rejects.toMatchObject({ code: 'TeeUnknown', message: expect.stringContaining('neither') });
  expect(asked).toHaveLength(1);
});

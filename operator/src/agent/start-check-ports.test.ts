import { setImmediate } from 'node:timers/promises';
import { Client } from '@grpc/grpc-js';
import { expect, onTestFinished, test, vi } from 'vitest';
import { startReportData } from '@scs/protocol/attestation';
import { A_SLICE, AN_HOUR, onHardware } from '@scs/protocol/testing/enclaves/hardware.ts';
import { attestSnp, testChip } from '@scs/protocol/testing/enclaves/snp-certificates.ts';
import { MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { MastersUnavailable, PolicyCache } from '@scs/proto';
import { certify } from '@scs/proto/testing/parties.ts';
import { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import type { Pod } from '../kube/objects.ts';
import { createStartChecks } from './start-check-ports.ts';

test("a guest that does not start is explained by its own pod's events", async () => {
  const asked: unknown[] = [];
  const list = async (_: unknown, selection: unknown) => {
    asked.push(selection);
    return { items: [{ reason: 'FailedCreatePodSandBox', note: 'no runtime' }] };
  };
  const agent = { cluster: { list }, config: { namespace: 'alder' } };
  const checks = createStartChecks(agent as never, {} as never, (vault) => asked.push(vault));
  checks.observe('shoppers', '', [{ metadata: { name: 'pod', uid: 'u' }, spec: { nodeName: 'n', containers: [] } }]);
  await setImmediate();
  expect(asked).toEqual([{ namespace: 'alder', fieldSelector: 'regarding.uid=u' }, 'shoppers']);
  expect(await checks.verdictOf('shoppers', [], new AbortController().signal)).toMatchObject({
    reason: 'SandboxFailed',
    message: expect.stringMatching(/^Node n: no runtime/),
  });
});

const chip = testChip('c1'.repeat(64), 1n, { bits: 1536 });
const parties = await certify(onHardware([chip.root], [chip.chipId]));
const { genesis } = parties;
const member = genesis.actors.find(({ enterprise }) => enterprise)!;
const READY: Pod = {
  metadata: { name: 'pod' },
  status: { podIP: '127.0.0.1', conditions: [{ type: 'Ready', status: 'True' }] },
};

/** The pods' port is fixed, so the test answers in place of gRPC and opens no socket. */
const anAttestedPod = async () => {
  vi.useFakeTimers({ toFake: ['Date'], now: AN_HOUR.from });
  const targets: string[] = [];
  const closing = vi.spyOn(Client.prototype, 'close');
  const calling = vi.spyOn(Client.prototype, 'makeUnaryRequest').mockImplementation(function (
    this: Client,
    ...call: unknown[]
  ) {
    targets.push(this.getChannel().getTarget());
    const { nonce } = call[3] as { nonce: string };
    const attestation = attestSnp(chip, A_SLICE, MEASUREMENT, { reportData: startReportData(nonce) });
    (call.at(-1) as (error: null, reply: object) => void)(null, { report: JSON.stringify({ attestation }) });
  } as never);
  onTestFinished(() => {
    calling.mockRestore();
    closing.mockRestore();
    vi.useRealTimers();
  });
  const masters = new WorldMasters(new World(genesis));
  const identity = { genesis, address: member.address, tls: parties.tlsOf(member.name) };
  const agent = { identity, masters, policies: new PolicyCache(genesis, masters) };
  const learn = vi.fn<() => void>();
  const news = Promise.withResolvers<string>();
  const checks = createStartChecks(agent as never, { learn } as never, news.resolve);
  checks.observe('shoppers', '', [READY]);
  await news.promise;
  const verdict = () => checks.verdictOf('shoppers', [], new AbortController().signal);
  return { masters, targets, closing, learn, verdict };
};
const UNJUDGED = { status: 'Unknown', message: expect.stringContaining('policy in force is not known') };

test("a ready pod attests at its own address, and the masters' rules judge its report", async () => {
  const { targets, closing, learn, verdict } = await anAttestedPod();
  expect(await verdict()).toMatchObject({ status: 'True', reason: 'Accepted' });
  expect(targets).toEqual([expect.stringMatching(/127\.0\.0\.1:7446$/)]);
  expect(closing).toHaveBeenCalledOnce();
  expect(learn).toHaveBeenCalledExactlyOnceWith([]);
});

test.each(['meta/', 'actor/'])('a report is not judged while the masters lack the record %s', async (lacking) => {
  const { masters, verdict } = await anAttestedPod();
  masters.getLeaf = async (key) => (key.startsWith(lacking) ? undefined : masters.leaf(key));
  expect(await verdict()).toMatchObject(UNJUDGED);
});

test('silent masters leave a report unjudged, and any other fault is thrown', async () => {
  const { masters, verdict } = await anAttestedPod();
  masters.getLeaf = () => Promise.reject(new MastersUnavailable('a leaf', undefined));
  expect(await verdict()).toMatchObject(UNJUDGED);
  masters.getLeaf = () => Promise.reject(new Error('broken'));
  await expect(verdict()).rejects.toThrow('broken');
});

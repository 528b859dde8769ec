import { expect, test } from 'vitest';
import { stub } from '@scs/client/testing/stubs.ts';
import { utf8 } from '@scs/protocol/core';
import { attestOnAzure } from '@scs/protocol/testing/enclaves/azure.ts';
import { attestTdx } from '@scs/protocol/testing/enclaves/tdx.ts';
import { checkRecord, evidenceInRecord } from './check-record.ts';

const config = { runtimeClass: 'kata', images: { sidecar: 's', executor: 'e', vault: 'v' }, proxy: 'secret' };
const recordOf = (run: object, attestation?: object): string =>
  checkRecord(stub({ time: 0, config, run, attestation, policy: 'p', findings: [{ check: 'c' }], warnings: ['w'] }));
const COMMON = {
  reveals: expect.stringContaining("reveals the chip's ID"),
  plugin: expect.any(String),
  time: '1970-01-01T00:00:00.000Z',
  policy: 'p',
  findings: [{ check: 'c' }],
  warnings: ['w'],
  runtimeClass: 'kata',
  images: ['s', 'e'],
};

test('the file has the named fields of the pod, and no others', () => {
  const [first, second] = ['sidecar', 'executor'].map((name) => ({ name, state: 1, lastState: 2 }));
  const status = { conditions: [3], initContainerStatuses: [{ ...first, image: '' }], containerStatuses: [second] };
  const run = { node: { name: 'n' }, events: [4], evidence: 'raw' };
  expect(JSON.parse(recordOf({ ...run, pod: { status, spec: { resources: 5, containers: ['secret'] } } }))).toEqual({
    ...COMMON,
    ...run,
    resources: 5,
    conditions: [3],
    containers: [first, second],
  });
});

test.each([{}, { pod: {} }])('the run %j gives a file too', (run) => {
  expect(JSON.parse(recordOf(run))).toEqual({ ...COMMON, containers: [] });
  expect(evidenceInRecord(recordOf(run))).toBeUndefined();
});

test('the evidence in a file has its report, its collateral and its TPM', () => {
  const { tpm } = attestOnAzure('ff01', attestTdx, {});
  const attestation = { ...attestTdx(''), collateral: ['pem'], tpm };
  const evidence = evidenceInRecord(recordOf({}, attestation))!;
  expect(evidence).toMatchObject({ certificates: [utf8('pem')], tpm });
  expect(Buffer.from(evidence.raw).toString('hex')).toBe(attestation.report);
});

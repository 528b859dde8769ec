import { describe, expect, test } from 'vitest';
import type { Policy } from '../governance/policy.ts';
import { attestOnAzure, type AzureChanges } from '../testing/enclaves/azure.ts';
import { A_SLICE, AN_HOUR, onHardware } from '../testing/enclaves/hardware.ts';
import { attestSnp, testChip } from '../testing/enclaves/snp-certificates.ts';
import { attestTdx, TDX_MEASUREMENT, TDX_ROOT } from '../testing/enclaves/tdx.ts';
import { Attestation, reportData } from './attestation.ts';
import { cloudAsChip, type Guest } from './guest.ts';
import { attestationFault, guestOf } from './verify-attestation.ts';

const chip = testChip('c1'.repeat(64), 0xd318_0000_0000_0204n);
const PARAVISOR = '9a'.repeat(48);
const NONCE = reportData(A_SLICE).slice(0, 64);

describe.each([
  ['azure-snp', PARAVISOR, (data: string) => attestSnp(chip, A_SLICE, PARAVISOR, { reportData: data })],
  // The paravisor handles the exceptions that SEPT_VE_DISABLE turns off.
  ['azure-tdx', TDX_MEASUREMENT, (data: string) => attestTdx(data, { body: { 120: '00000000' } })],
])('%s', (cloud, paravisor, report) => {
  const made = (changes?: AzureChanges, nonce = NONCE) => attestOnAzure(nonce, report, changes);
  const whole = made();
  const { measurement } = guestOf(whole, AN_HOUR) as Guest;
  const problemOf = (attestation: Attestation, changes: Partial<Policy['enclave']> = {}, clouds = [cloud]) => {
    const enclave = { measurements: [measurement], azure: { paravisors: [paravisor] }, ...changes };
    const genesis = onHardware([chip.root, TDX_ROOT], clouds.map(cloudAsChip), enclave);
    return attestationFault(Attestation.parse(attestation), A_SLICE, genesis, genesis.policy, AN_HOUR)?.problem;
  };

  test('A5: the evidence holds, on any machine of the cloud', () => {
    expect(problemOf(whole)).toBeUndefined();
    expect(problemOf(made({ pcrs: { 6: '66'.repeat(32), 10: '66'.repeat(32) } }))).toBeUndefined();
  });

  test.each<[AzureChanges, RegExp]>([
    ...[2, 3, 4, 9, 11, 12, 13].map((i): [AzureChanges, RegExp] => [
      { pcrs: { [i]: '66'.repeat(32) } },
      /^measurement/,
    ]),
    [{ hostData: 'bb'.repeat(32) }, /^PCR 8 \w+ is not in the policy/],
    [{ pcrs: { 8: 'aa'.repeat(32) } }, /^PCR 8/],
    [{ selection: '000b03feffff' }, /all 24 PCRs/],
    [{ selection: '000403ffffff' }, /all 24 PCRs/],
  ])('A2: %j is refused', (changes, problem) => expect(problemOf(made(changes))).toMatch(problem));

  test('A2: the policy names the paravisor, and the enterprise the cloud', () => {
    expect(problemOf(whole, { azure: { paravisors: ['00'.repeat(48)] } })).toContain(`paravisor ${paravisor}`);
    expect(problemOf(whole, {}, ['elsewhere'])).toContain(`cloud provider ${cloud} is not registered`);
    const stateless = { azure: { paravisors: [paravisor], statelessTpm: true } };
    expect(problemOf(whole, stateless)).toContain('keeps its state');
    expect(problemOf(made({ configuration: { 'tpm-persisted': false } }), stateless)).toBeUndefined();
  });

  test('A1: the nonce binds the keys, and the report binds the attestation key', () => {
    expect(problemOf(made({}, '77'.repeat(32)))).toContain('does not bind these keys');
    expect(problemOf({ ...report('77'.repeat(64)), tpm: whole.tpm! })).toContain('runtime claims');
  });

  test('A5: no byte of the virtual TPM can be altered, even once the evidence is cached', () => {
    const genesis = onHardware([chip.root, TDX_ROOT], [cloudAsChip(cloud)], {
      measurements: [measurement],
      azure: { paravisors: [paravisor] },
    });
    const holds = (tpm = whole.tpm!) => !attestationFault({ ...whole, tpm }, A_SLICE, genesis, genesis.policy, AN_HOUR);
    expect(holds()).toBe(true);
    const passed = Object.entries(whole.tpm!).flatMap(([part, text]) => {
      const encoding = part === 'claims' ? 'latin1' : 'hex';
      const bytes = Buffer.from(text, encoding);
      const step = part === 'quote' ? 1 : 13;
      const flipped = (i: number) => Buffer.from(bytes.with(i, bytes[i]! ^ 1)).toString(encoding);
      return [...bytes.keys()].filter((i) => i % step === 0 && holds({ ...whole.tpm!, [part]: flipped(i) }));
    });
    expect(passed).toEqual([]);
  });
});

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { encodeCanonical } from '../core/encoding/canonical.ts';
import { hex } from '../core/encoding/bytes.ts';
import { A_SLICE, AN_HOUR, onHardware } from '../testing/enclaves/hardware.ts';
import { attestSnp, testChip } from '../testing/enclaves/snp-certificates.ts';
import { MEASUREMENT } from '../testing/genesis.ts';
import { reportData } from './attestation.ts';
import { startReportData } from './start-report.ts';
import { attestationFault, rehearse } from './verify-attestation.ts';

const chip = testChip('c1'.repeat(64), 0xd318_0000_0000_0204n);
const stranger = testChip('c3'.repeat(64), chip.tcb);
const genesis = onHardware([chip.root], [chip.chipId]);
const member = genesis.actors.find(({ enterprise }) => enterprise?.namespace === 'alder');
const NONCE = 'ab'.repeat(32);

test("A2: no nonce makes a start report pass for a task's, not even the task's own identity", () => {
  for (const nonce of [NONCE, reportData(A_SLICE).slice(0, 64), hex(encodeCanonical(A_SLICE))]) {
    const attestation = attestSnp(chip, A_SLICE, MEASUREMENT, { reportData: startReportData(nonce) });
    const fault = attestationFault(attestation, A_SLICE, genesis, genesis.policy, AN_HOUR);
    expect(fault?.problem).toContain('report_data does not bind');
  }
});

test("A2: a rehearsal's first problem is the masters' verdict on the same guest", async () => {
  const fields = fc.record(
    {
      vmpl: fc.constant(1),
      hostData: fc.constant('bb'.repeat(32)),
      measurement: fc.constant('cc'.repeat(48)),
      launchTcb: fc.constant(0n),
    },
    { requiredKeys: [] },
  );
  const policy = { ...genesis.policy, enclave: { ...genesis.policy.enclave, minimumTcb: 1n } };
  const rules = { genesis, policy, member, time: AN_HOUR.from };
  const agrees = fc.property(fc.constantFrom(chip, stranger), fields, (machine, changed) => {
    const expected = startReportData(NONCE);
    const attestation = attestSnp(machine, A_SLICE, MEASUREMENT, { ...changed, reportData: expected });
    const result = rehearse({ ...rules, attestation, expected });
    const first = typeof result === 'string' ? result : [...result.problems.values()].find(Boolean);
    const ofTask = attestSnp(machine, A_SLICE, MEASUREMENT, changed);
    expect(first).toBe(attestationFault(ofTask, A_SLICE, genesis, policy, AN_HOUR, member)?.problem);
  });
  await fc.assert(agrees, { numRuns: 40, examples: [[chip, {}]] });
});

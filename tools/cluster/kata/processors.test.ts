import { describe, expect, test } from 'vitest';
import { DEFAULT_AMD_PROCESSORS } from '@scs/cli/internal/hardware/amd-processors.ts';
import { ANY_TIME, assembleAttestation, parseGuestEvidence } from '@scs/proto';
import { guestOf, type Guest } from '@scs/protocol/attestation';
import { utf8 } from '@scs/protocol/core';
import { attestTdx, intel, TDX_ROOT, tdxFiles } from '@scs/protocol/testing/enclaves/tdx.ts';
import { AUTHORITY, certificate } from '@scs/protocol/testing/enclaves/x509.ts';
import { launchOf } from './guest.ts';
import type { Launch } from './host.ts';
import { aGenoa, snpProcessor, tdxProcessor } from './processors.ts';

const DATA = 'ab'.repeat(64);
const resources = { limits: { cpu: '2', memory: '3Gi' } };
const LAUNCH = launchOf({ spec: { containers: [], resources } }, '4.1.0', 'cd'.repeat(48));
const chip = aGenoa();

test("a guest has Kata's own share beside the pod's limits", () => {
  expect(LAUNCH).toMatchObject({ processors: 3, mebibytes: 5120 });
});

describe.each([
  {
    name: 'SEV-SNP',
    processor: snpProcessor(chip),
    files: chip.collateral.map((pem) => utf8(pem)),
    root: chip.root,
    otherRoot: aGenoa().root,
    measured: ['kataVersion', 'processors', 'kernelParams'],
  },
  {
    name: 'TDX',
    processor: tdxProcessor(),
    files: tdxFiles(attestTdx(DATA)),
    root: TDX_ROOT,
    otherRoot: certificate(intel.stranger, intel.stranger, [AUTHORITY]),
    measured: ['kataVersion', 'processors', 'mebibytes', 'kernelParams'],
  },
])('the evidence of $name', ({ processor, files, root, otherRoot, measured }) => {
  const guestWith = (changes: Partial<Launch>): Guest => {
    const evidence = parseGuestEvidence(processor.evidence({ ...LAUNCH, ...changes }, DATA))!;
    return guestOf(assembleAttestation(evidence, files)!, ANY_TIME) as Guest;
  };

  test('is from a patched and isolated guest, with its data and initdata', () => {
    const guest = guestWith({});
    const policy = { minimumTcb: 0n, amdProcessors: DEFAULT_AMD_PROCESSORS };
    expect(guest).toMatchObject({ reportData: DATA, hostData: 'cd'.repeat(32) });
    expect(guest.upToDate(policy) ?? guest.isolated(policy)).toBeUndefined();
  });

  test('is genuine only for a genesis that pins its made-up root', () => {
    const problemUnder = (...roots: string[]) => guestWith({}).genuine({ kind: 'hardware', roots });
    expect(problemUnder(root)).toBeUndefined();
    expect(problemUnder(otherRoot)).toContain('root');
    expect(problemUnder()).toContain('root');
  });

  test('has a measurement that depends on the same as a real one', () => {
    const others: Launch = { kataVersion: '5', processors: 9, mebibytes: 9, kernelParams: 'x', initdataDigest: 'ee' };
    const changing = Object.entries(others).filter(
      ([field, value]) => guestWith({ [field]: value }).measurement !== guestWith({}).measurement,
    );
    expect(changing.map(([field]) => field)).toEqual(measured);
  });
});

import { X509Certificate } from 'node:crypto';
import { mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Attestation } from '@scs/protocol/attestation';
import { fromHex, utf8 } from '@scs/protocol/core';
import { MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import { A_SLICE, AN_HOUR } from '@scs/protocol/testing/enclaves/hardware.ts';
import { attestSnp, testChip } from '@scs/protocol/testing/enclaves/snp-certificates.ts';
import { attestTdx, evaluated, tdxFiles } from '@scs/protocol/testing/enclaves/tdx.ts';
import { assembleAttestation, filesIn } from './assemble.ts';
import { parseGuestEvidence } from './guest-evidence.ts';

const from = ({ report }: Attestation, files: readonly Uint8Array[]) =>
  assembleAttestation({ raw: fromHex(report), certificates: [] }, files, AN_HOUR.from);
const quoted = attestTdx('00');

test("A5: each chip finds its own certificates among the cluster's, as AMD ships them", () => {
  const chips = [testChip('c1'.repeat(64), 1n), testChip('c2'.repeat(8), 1n)];
  const files = chips.flatMap(({ collateral: [vcek, ask], root }) => [
    new X509Certificate(vcek).raw,
    utf8((ask + root).replaceAll('\n', '\r\n')),
  ]);
  for (const expected of chips.map((chip) => attestSnp(chip, A_SLICE, MEASUREMENT)))
    expect(from(expected, files)).toEqual(expected);
});

test('A5: a quote takes the latest collateral of its own model', () => {
  const old = attestTdx('00', {
    valid: { tcb: AN_HOUR, qe: AN_HOUR, rootList: AN_HOUR, pckList: AN_HOUR, signer: AN_HOUR },
  });
  const otherModel = tdxFiles(attestTdx('00', { tcbInfo: { fmspc: '50806f000000' } }))[1]!;
  expect(from(quoted, [otherModel, ...tdxFiles(old), ...tdxFiles(quoted), ...tdxFiles(old)])).toEqual(quoted);
});

const EXPIRED = { from: 0, until: AN_HOUR.from - 1 };
test.each([
  ['the newer one, if both rate it alike', evaluated(18), evaluated(19), 1],
  ['the newer one, if both have the same doubt', evaluated(18, 'OutOfDate'), evaluated(19, 'OutOfDate'), 1],
  ['the older one, if the newer demands an update', evaluated(18), evaluated(19, 'OutOfDate'), 0],
  ['the newer one, if it has dropped a doubt', evaluated(18, 'SWHardeningNeeded'), evaluated(19), 1],
  [
    'the newer one, although the older lasts longer',
    evaluated(18),
    { ...evaluated(19), valid: { tcb: AN_HOUR, qe: AN_HOUR } },
    1,
  ],
  ['the older one, if the newer has expired', evaluated(18), { ...evaluated(19), valid: { tcb: EXPIRED } }, 0],
])('A5: of two evaluations, a quote takes %s', (_, older, newer, taken) => {
  const issues = [older, newer].map((changes) => attestTdx('00', changes));
  expect(from(quoted, issues.flatMap(tdxFiles))?.collateral.slice(1, 3)).toEqual(issues[taken]!.collateral.slice(1, 3));
});

test('other files are neither evidence nor collateral', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.uint8Array(), fc.json().map(utf8)), (junk) => {
      expect(assembleAttestation({ raw: junk, certificates: [] }, [])).toBeUndefined();
      expect(parseGuestEvidence(Buffer.from(junk).toString())).toBeUndefined();
      expect(from(quoted, [junk, ...tdxFiles(quoted)])).toEqual(quoted);
    }),
    { seed: 26, numRuns: 50 },
  );
});

test('a file that has left the ConfigMap, and stays in the guest as a dangling link, loses only itself', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-collateral-'));
  tdxFiles(quoted).forEach((content, i) => writeFileSync(join(folder.path, `file-${i}`), content));
  symlinkSync('..data/a-retired-machine.der', join(folder.path, 'a-retired-machine.der'));
  expect(from(quoted, await filesIn(folder.path))).toEqual(quoted);
});

/**
 * Tries the verifier on reports and quotes of real machines, which this repository does not hold:
 *
 *     node test/vectors/genuine.ts FOLDER [TIME]
 *
 * FOLDER has them together with their collateral and roots, under any names. Each is checked as of
 * TIME, and then once more for each of its bytes with one bit flipped. Exit code 1: none was found,
 * one is not genuine, or an altered one passed.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { guestOf, STRICT, issuedBy, type Attestation } from '@scs/protocol/attestation';
import { assembleAttestation, certificatesIn, filesIn, parseGuestEvidence } from '@scs/proto';

const [folder, at] = process.argv.slice(2);
const time = at === undefined ? Date.now() : Date.parse(at);
if (folder === undefined || Number.isNaN(time)) {
  console.error('usage: node test/vectors/genuine.ts FOLDER [TIME]');
  process.exit(2);
}
const files = await filesIn(folder);
const roots = files
  .flatMap(certificatesIn)
  .filter((one) => issuedBy(one, one))
  .map(String);

const problemOf = (attestation: Attestation, check: 'genuine' | 'upToDate' | 'isolated'): string | undefined => {
  const guest = guestOf(attestation, { from: time, until: time }, STRICT);
  return typeof guest === 'string' ? guest : guest[check]({ kind: 'hardware', roots, minimumTcb: 0n });
};
const flips = function* (text: string, encoding: 'hex' | 'latin1'): Generator<string> {
  const bytes = Buffer.from(text, encoding);
  for (const [i, byte] of bytes.entries()) yield Buffer.from(bytes.with(i, byte ^ (1 << (i % 8)))).toString(encoding);
};
/** Whether each altered form passes the check that should refuse it. */
const altered = function* (whole: Attestation): Generator<boolean> {
  for (const report of flips(whole.report, 'hex')) yield !problemOf({ ...whole, report }, 'genuine');
  for (const [part, text] of Object.entries(whole.tpm ?? {}))
    for (const other of flips(text, part === 'claims' ? 'latin1' : 'hex'))
      yield !problemOf({ ...whole, tpm: { ...whole.tpm!, [part]: other } }, 'genuine');
  const check = whole.kind === 'tdx' ? 'upToDate' : 'genuine';
  if (problemOf(whole, check)) return;
  for (const [i, part] of whole.collateral.entries())
    for (const other of flips(part, 'latin1'))
      yield !problemOf({ ...whole, collateral: whole.collateral.with(i, other) }, check);
};

const outcomes: boolean[] = [];
for (const entry of readdirSync(folder, { withFileTypes: true }).filter((one) => !one.isDirectory())) {
  const raw = readFileSync(join(folder, entry.name));
  const attestation = assembleAttestation(parseGuestEvidence(raw.toString()) ?? { raw, certificates: [] }, files);
  if (!attestation) continue;
  console.log(`${entry.name} (${attestation.kind}, ${JSON.stringify(attestation).length} bytes in the log)`);
  for (const check of ['genuine', 'upToDate', 'isolated'] as const)
    console.log(`  ${check.padEnd(10)}${problemOf(attestation, check) ?? 'yes'}`);
  const passed = problemOf(attestation, 'genuine') ? [] : [...altered(attestation)];
  console.log(`  altered   ${passed.filter(Boolean).length} of ${passed.length} pass`);
  outcomes.push(passed.length > 0 && !passed.includes(true));
}
if (outcomes.length === 0) console.error(`${folder} holds no report and no quote.`);
process.exitCode = outcomes.length > 0 && outcomes.every(Boolean) ? 0 : 1;

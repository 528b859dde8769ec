/**
 * Rule T6: each reason that a person may meet is explained in docs/troubleshooting.md, and nothing
 * else is.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { rejectionCodes } from '@scs/protocol/core';
import { describe, expect, test } from 'vitest';
import { DEGRADED_REASONS } from './agent/vaults/decide-vault.ts';

const root = join(import.meta.dirname, '..', '..');
const text = readFileSync(join(root, 'docs/troubleshooting.md'), 'utf8');
const headings = [...text.matchAll(/^### (.+)$/gm)].map((match) => match[1]!);

/** Reasons as they are written in the code. */
const reasonsIn = (file: string): string[] =>
  [...readFileSync(join(root, file), 'utf8').matchAll(/reason: (?:[\w.?]+ (?:\?\?|\|\|) )?'([A-Z]\w+)'/g)].map(
    (match) => match[1]!,
  );
const files = [
  'operator/src/agent/vaults/admission.ts',
  'operator/src/agent/vaults/agent-stopped.ts',
  'operator/src/agent/slices/decide-slice.ts',
  'operator/src/agent/vaults/decide-vault.ts',
  'operator/src/agent/pod-diagnosis.ts',
  'operator/src/agent/vaults/rule-names.ts',
  'operator/src/agent/vaults/vault-claims.ts',
  'operator/src/agent/vaults/vault-reconciler.ts',
  'operator/src/master/admission-probe.ts',
  'operator/src/master/task-objects.ts',
  'operator/src/master/projection/conditions.ts',
  'operator/src/master/projection/training.ts',
  'operator/src/master/settlement/stale-reading.ts',
  'operator/src/master/settlement/gas-watch.ts',
  'vault/src/tasks/rollback-check.ts',
  'vault/src/serving-process.ts',
  'vault/src/readiness.ts',
];
/**
 * Refusals of a Vault's registration (protocol/src/rules/members/register-vault.ts), which become
 * its condition's reason.
 */
const registration = ['NamespaceMismatch', 'DomainUnknown', 'DomainFull', 'OfferInvalid', 'RevisionNotNewer'];

/**
 * Codes with which a Vault stops, which become its condition's reason, too. Several share a
 * heading.
 */
const ending = [
  'vault/src/config.ts',
  'vault/src/keys/key-source.ts',
  'vault/src/journal/copy.ts',
  'vault/src/backup/storage.ts',
  'vault/src/store/database/database.ts',
  'vault/src/store/group.ts',
]
  .flatMap((file) => [
    ...readFileSync(join(root, file), 'utf8').matchAll(/(?:readonly code(?::| =) |extends CodedError<)(.+)/g),
  ])
  .flatMap((match) => [...match[1]!.matchAll(/'(\w+)'/g)].map(([, code]) => code!));

/** Each alert of the chart leads its reader to the heading of its name. */
const alerts = ['scs', 'scs-enterprise']
  .flatMap((chart) => [
    ...readFileSync(join(root, `charts/${chart}/templates/alerts.yaml`), 'utf8').matchAll(/- alert: (\w+)/g),
  ])
  .map((match) => match[1]!);
/** Conditions of the agreement (its metrics list them). */
const agreement = [
  ...readFileSync(join(root, 'operator/src/master/metrics.ts'), 'utf8').matchAll(/^ {2}'([A-Z]\w+)',$/gm),
].map((match) => match[1]!);
/** Disk errors. Some occur only at startup, before there is a condition. */
const disk = [
  ...readFileSync(join(root, 'operator/src/master/log/storage/disk.ts'), 'utf8').matchAll(/^ {2}(Disk\w+):/gm),
].map((match) => match[1]!);

/** Refusals that the plugin gives before there is a Task. */
const ofPlugin = ['ChoiceFitsNoVault', 'AccuracyUnreachable'];

test('the patterns find reasons', () => {
  for (const file of files) expect(reasonsIn(file), file).not.toEqual([]);
  expect(agreement.length).toBeGreaterThan(5);
  expect(disk).toContain('DiskFull');
  expect(alerts).toContain('MastersReadOnly');
});

const known = new Set<string>([
  ...rejectionCodes,
  ...registration,
  ...alerts,
  ...agreement,
  ...disk,
  ...DEGRADED_REASONS,
  ...files.flatMap(reasonsIn),
]);
describe('T6: explained', () => {
  test.each([...known])('%s', (code) => expect(headings).toContain(code));
});

test('T6: a heading names each code with which a Vault stops', () => {
  expect(ending).toContain('KeyRefused');
  expect(ending.filter((code) => !headings.some((heading) => heading.includes(code)))).toEqual([]);
});

test('nothing is explained that is no reason, or twice', () => {
  expect(headings.filter((heading) => ![...known, ...ofPlugin].includes(heading) && !heading.includes(' '))).toEqual(
    [],
  );
  expect(headings).toHaveLength(new Set(headings).size);
});

test('links lead to headings', () => {
  const anchors = new Set(
    [...text.matchAll(/^#+ (.+)$/gm)].map((match) =>
      match[1]!
        .toLowerCase()
        .replaceAll(/[^\w -]/g, '')
        .replaceAll(' ', '-'),
    ),
  );
  const links = [...text.matchAll(/\]\(#([^)]+)\)/g)].map((match) => match[1]!);
  expect(links.filter((link) => !anchors.has(link))).toEqual([]);
});

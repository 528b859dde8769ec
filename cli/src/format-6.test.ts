/**
 * Commit 60317ccb wrote the files in testing/format-6. Its plugin asked a pilot of its own masters,
 * Vaults and enclaves about generated people, and two members joined by invitation. All keys and
 * tokens are for tests only. Tests whose title begins with "correctable" may be updated by a
 * release. All others must pass as they are.
 */
import { readFileSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { readPublicFile } from '@scs/client/core';
import { PLANNER_VERSION } from '@scs/planner/internal/version.ts';
import { genesisDigest } from '@scs/protocol/governance';
import { secretsOf } from './keys/secrets.ts';
import { readInvitation } from './joining/invitation.ts';
import { symphony } from './testing/cli.ts';
import {
  savedResults,
  testChecks,
  testCurrentText,
  testFits,
  testGenesis,
  testSqlAnswers,
} from './testing/saved-results.ts';

const DIGEST = '8a9784ca5472d9f2b4a3a3e2102e230c9358531f9604d5cdddf3c3302f332ec5';
const results = savedResults('format-6', new Date('2026-12-30T12:00:00Z'));
const { at } = results;

testGenesis(results, DIGEST, 6);
// Only the planner that made a plan can say that it follows from its text
// (docs/design/planner.md, "Results outlive the planner").
testChecks(results, PLANNER_VERSION === 4 ? [] : ['sql']);
testSqlAnswers(results, ['sql-sums', 'sql-links', 'sql-cohort', 'sql-text']);
testFits(results, ['fit-linear', 'fit-clipped', 'fit-logistic', 'fit-trees'], ['fit-survival', 'fit-cox']);
testCurrentText(results);

describe.each([
  ['enterprise', 'elm'],
  ['submitter', 'mill'],
])('the %s %s', (role, name) => {
  test('N3: has an invitation whose signature holds', async () => {
    const { invitation, genesis } = await readInvitation(at(`members/${name}.invitation`));
    expect([invitation.role, invitation.name, genesisDigest(genesis)]).toEqual([role, name, DIGEST]);
  });

  test('has a folder that gives its group and its keys', async () => {
    await using home = await mkdtempDisposable(join(tmpdir(), 'scs-format-6-'));
    const environment = { HOME: home.path };
    expect(await symphony(['group', 'use', at(`members/${name}`)], { environment })).toMatchObject({ code: 0 });
    expect((await symphony(['group', 'genesis', 'show'], { environment })).out).toContain(DIGEST);
    expect(await readPublicFile(at(`members/${name}/keys/${role}-${name}`))).toMatchObject({ kind: role, name });
  });
});

test("an agent's keys give the Secrets that were installed", async () => {
  const [, ...installed] = parseAllDocuments(readFileSync(at('members/elm/secrets.yaml'), 'utf8'));
  const secrets = await secretsOf(at('members/elm/keys/agent-elm'), 'elm');
  expect(secrets).toMatchObject(installed.map((document): unknown => document.toJS()));
});

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { OwnAttribute, ownOfManifest } from '@scs/protocol/catalogue';
import type { Invocation } from '../shell/command.ts';
import { catalogueOfVault } from './own-catalogue.ts';

const served = { domains: [], canonicalAttributes: [], queryAttributes: [] };

/** A fake kubectl answers one verb, and fails with `failure` for any other. */
const askVault = (verb: string, failure: string, more: object = {}) => {
  const folder = mkdtempSync(join(tmpdir(), 'scs-catalogue-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const script = `#!/bin/sh\ncase "$*" in *${verb}) echo '${JSON.stringify({ served, ...more })}';; *) echo '${failure}' >&2; exit 1;; esac`;
  writeFileSync(join(folder, 'kubectl'), script, { mode: 0o755 });
  const { signal } = new AbortController();
  const invocation: Partial<Invocation> = { signal, text: () => undefined, flag: () => false, variable: () => folder };
  return catalogueOfVault(invocation as Invocation, 'patients');
};

test('C5: an owner plans with what the Vault answers', async () =>
  expect(await askVault('catalogue', '')).toEqual(served));

test("C5: the masters' catalogue does not replace that of a Vault that is away", () =>
  expect(askVault('none', 'unexpected EOF')).rejects.toMatchObject({ code: 'VaultUnreachable' }));

test("S3: an owner plans with the Vault's own attributes too", async () => {
  const points = { name: 'points', domain: 'sale', local: 'P', type: 'integer', kind: 'aggregate', unit: 'number' };
  const attributes = [OwnAttribute.parse(points)];
  expect(await askVault('catalogue', '', { own: { vault: 'alder/main', attributes } })).toEqual({
    ...served,
    own: { 'alder/main': ownOfManifest(attributes) },
  });
});

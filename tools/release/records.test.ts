import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repository } from './artefact.ts';
import { writeRecords } from './records.ts';

test('the bill of materials names the version of Kata that the manual installs and measures', async () => {
  using out = mkdtempDisposableSync(join(tmpdir(), 'scs-records-'));
  await writeRecords(out.path, [], { commit: undefined, url: 'https://r.example' });
  const manual = readFileSync(join(repository, 'docs/operate/hardware.md'), 'utf8');
  const named = new Set(
    [...manual.matchAll(/(?:\*\*Kata |kata-static-)(\d+\.\d+\.\d+)/g)].map(([, version]) => version),
  );
  expect(JSON.parse(readFileSync(join(out.path, 'sbom.cdx.json'), 'utf8'))).toMatchObject({
    metadata: { properties: [...named].map((value) => ({ name: 'scs:kata-containers', value })) },
  });
});

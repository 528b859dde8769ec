import { hash } from 'node:crypto';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeEach, expect, test } from 'vitest';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { TDX_ROOT } from '@scs/protocol/testing/enclaves/tdx.ts';
import { AGENT_POLICY, aRelease } from '../testing/a-release.ts';
import { symphony } from '../testing/cli.ts';
import { keyGroup } from '../testing/key-group.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-measure-'));
afterAll(() => rmSync(folder, { recursive: true }));
const at = (name: string): string => join(folder, name);
const COMMIT = 'c'.repeat(40);
const MEASUREMENT = hash('sha384', 'scs-enclave-sidecar');
const INITDATA = at('initdata.toml');
const FOR_HARDWARE = ['--policy', at('policy.rego'), '--registry', 'registry.example/scs', '--out', INITDATA];
const measure = (...args: string[]) => symphony(['group', 'measure', at('dist'), '-o', 'value', ...args]);
beforeEach(async () => {
  writeFileSync(at('policy.rego'), AGENT_POLICY);
  await aRelease(at('dist'), COMMIT);
});

test('A2: what measure prints goes into a genesis of its kind, and into no other', async () => {
  const config = await keyGroup(folder);
  const build = (...args: string[]) =>
    symphony(['group', 'genesis', 'build', '-f', config, '--out', at('genesis.bin'), ...args]);
  const simulated = ['--allow', (await measure()).out];
  const hardware = ['--allow', (await measure(...FOR_HARDWARE)).out, '--measurement', 'ab'.repeat(48)];
  expect((await build(...simulated)).out).toContain(`${MEASUREMENT}, from commit ${COMMIT}`);
  expect((await build(...hardware)).err).toContain('which simulated enclaves lack');
  expect((await build('--allow', `${MEASUREMENT}=c0ffee`)).err).toContain('the whole name of a commit');
  writeFileSync(at('root.pem'), TDX_ROOT);
  writeFileSync(
    config,
    readFileSync(config, 'utf8').replace(/^enclave: .*$/m, 'enclave: { kind: hardware, roots: [root.pem] }'),
  );
  expect((await build(...hardware)).out).toContain(`${hash('sha256', readFileSync(INITDATA))}, from commit ${COMMIT}`);
  expect((await build(...simulated)).err).toContain('On hardware no measurement comes from the images');
});

test('images of two commits, or of none, are measured without one', async () => {
  copyFileSync(
    join(await aRelease(at('other'), 'd'.repeat(40)), 'images/scs-executor.tar'),
    at('dist/images/scs-executor.tar'),
  );
  expect((await measure(...FOR_HARDWARE)).out).toMatch(/^\w{64}$/);
  await aRelease(at('dist'));
  expect(await measure()).toEqual({
    code: 0,
    out: MEASUREMENT,
    err: expect.stringContaining('do not all name one commit'),
  });
});

test.each([
  ['another image', /(?<=executor@sha256:)\w+/, '0'.repeat(64), 'ImageForeign'],
  ['any image', '"reject"', '"insecureAcceptAnything"', 'InitdataInvalid'],
  ['a tag', /executor@sha256:\w+/, 'executor:latest', 'InitdataInvalid'],
  ['a further file', /$/, `"agent.toml" = '''\n'''\n`, 'InitdataInvalid'],
])("A2: initdata that allows %s is not the release's", async (_, from, to, code) => {
  const written = await measure(...FOR_HARDWARE);
  expect(await measure('--initdata', INITDATA)).toEqual({ ...written, err: '', code: 0 });
  writeFileSync(INITDATA, readFileSync(INITDATA, 'utf8').replace(from, to));
  expect(await measure('--initdata', INITDATA)).toMatchObject({ code: 1, out: '', err: expect.stringContaining(code) });
});

if (LONG_RUN)
  test('a damaged archive is refused, or gives the true measurement', async () => {
    const file = at('dist/images/scs-enclave-sidecar.tar');
    const whole = readFileSync(file);
    const damaged = fc.property(fc.nat(whole.length - 1), fc.option(fc.nat(255)), async (place, byte) => {
      writeFileSync(file, byte === null ? whole.subarray(0, place) : whole.with(place, byte));
      const { code, out, err } = await measure();
      expect(code === 0 ? out : err).toContain(code === 0 ? MEASUREMENT : '(ImageInvalid)');
    });
    await fc.assert(damaged, { seed: 1, numRuns: 100 });
    rmSync(file);
    expect((await measure()).err).toContain(`There is no ${file}`);
  });

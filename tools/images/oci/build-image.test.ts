import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { bundleProgram, bundleTogether } from './build-image.ts';
import { librariesIn } from '../testing/libraries.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'images-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const programOf = (name: string, text: string): string => {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
};

test('a bundle runs modules that use require and __dirname, and those that declare them', async () => {
  programOf('old.cjs', "exports.where = typeof __dirname; exports.joined = require('node:path').join('a', 'b');");
  programOf(
    'own.mjs',
    "import { createRequire } from 'node:module';\nconst require = createRequire(import.meta.url);\nexport const own = typeof require('node:os').EOL;",
  );
  programOf(
    'other.mjs',
    "import { dirname } from 'node:path';\nconst __dirname = dirname('/x/y');\nexport const other = __dirname;",
  );
  const entry = programOf(
    'main.ts',
    "import old from './old.cjs';\nimport { own } from './own.mjs';\nimport { other } from './other.mjs';\nconst text: string = [old.where, old.joined, own, other].join(' ');\nconsole.log(text);",
  );
  const bundle = await bundleProgram({ name: 'probe', entry });
  expect(await bundleProgram({ name: 'probe', entry })).toEqual(bundle);
  const file = programOf('bundle.mjs', bundle.toString('utf8'));
  expect(execFileSync(process.execPath, [file], { encoding: 'utf8' })).toBe('string a/b string /x\n');
});

test('programs that are bundled together get the bytes that each gets alone', async () => {
  programOf('shared.ts', 'const name = 1;\nexport const one = () => name;\nexport const two = () => name + 1;');
  const specs = ['one', 'two'].map((name) => ({
    name,
    entry: programOf(
      `${name}.ts`,
      `import { ${name} } from './shared.ts';\nconst name = ${name}();\nconsole.log(name);`,
    ),
  }));
  const together = await bundleTogether(specs);
  expect(together.map(({ program }) => program)).toEqual(await Promise.all(specs.map(bundleProgram)));
  expect(together[0]!.program).not.toEqual(together[1]!.program);
});

test('A2: the sidecar is the same bytes each time, as its measurement rests on them', async () => {
  const bundles = await Promise.all(
    soak({ short: [1, 2], long: [1, 2, 3, 4] }).map(() =>
      bundleProgram({ name: 'sidecar', entry: 'enclave-sidecar/src/main.ts' }),
    ),
  );
  expect(new Set(bundles.map(String)).size).toBe(1);
});

test('the libraries of a program are found in what ldd prints', () => {
  const printed = `	linux-vdso.so.1 (0x00007f9342a34000)
	libdl.so.2 => /lib/x86_64-linux-gnu/libdl.so.2 (0x00007f9342a1e000)
	/lib64/ld-linux-x86-64.so.2 (0x00007f9342a36000)
`;
  expect(librariesIn(printed)).toEqual(['/lib/x86_64-linux-gnu/libdl.so.2', '/lib64/ld-linux-x86-64.so.2']);
  expect(librariesIn('	not a dynamic executable\n')).toEqual([]);
  expect(() => librariesIn('	libmissing.so => not found\n')).toThrow('libmissing.so');
});

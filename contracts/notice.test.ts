/** Checks NOTICE's claim that the BUSL-licensed Move compiler and VM never reach production. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { soak } from '@scs/protocol/testing/long-run.ts';
import * as z from 'zod';
import { imageNames, imageSpec } from '../tools/images/specs.ts';
import { bundleProgram, packageEntries } from '../tools/images/oci/build-image.ts';

const repository = path.join(import.meta.dirname, '..');
const read = (file: string): string => readFileSync(path.join(repository, file), 'utf8');
/** Any file that loads or contains one of the libraries has one of these strings. */
const traces = ['@initia', 'libmovevm', 'libcompiler', 'koffi', 'devnet, not Aptos'];
/** Megabytes of base64 could spell a short one by chance. */
const BASE64 = /\/\/[A-Za-z0-9+/]{1000}.*/g;
const tracesIn = (text: string): string[] => traces.filter((trace) => text.includes(trace));

/** Searches an image's program and the names of its packages and other files. */
const tracesOf = async (name: string): Promise<string[]> => {
  const spec = await imageSpec(name);
  const program = (await bundleProgram(spec)).toString('utf8').replaceAll(BASE64, '');
  const packages = (spec.packages ?? []).flatMap(packageEntries).map((entry) => entry.path);
  const files = (spec.files ?? []).flatMap((file) => ['source' in file ? file.source : file.text, file.path]);
  return tracesIn([program, ...packages, ...files].join('\n'));
};

const Lock = z.object({
  packages: z.record(
    z.string(),
    z.object({ dev: z.boolean().optional(), dependencies: z.record(z.string(), z.string()).optional() }),
  ),
});
const lock = Lock.parse(JSON.parse(read('package-lock.json'))).packages;

describe('NOTICE', () => {
  // Bundling all programs is slow. Each run of the checks also refuses their imports of this code.
  const shipped = imageNames.filter((name) => name !== 'scs-devnet');
  test.each(soak({ short: shipped.filter((name) => name === 'scs-executor'), long: shipped }))(
    'no BUSL code in %s',
    async (name) => expect(await tracesOf(name)).toEqual([]),
  );

  test('the devnet image is the one that holds the VM, not the compiler; it says so', async () => {
    const spec = await imageSpec('scs-devnet');
    const paths = (spec.files ?? []).map((file) => file.path);
    expect(paths.filter((file) => /libmovevm/.test(file))).toHaveLength(1);
    expect(paths.filter((file) => /libcompiler/.test(file))).toEqual([]);
    expect(paths).toContain('/app/NOTICE');
    expect(await tracesOf('scs-devnet')).toContain('devnet, not Aptos');
    expect(read('tools/images/scs-devnet.Dockerfile')).toContain('DEVELOPMENT AND TESTS ONLY');
  });

  test.each(['node_modules/@initia/builder.js', 'node_modules/koffi'])('%s is for development only', (name) => {
    expect(lock[name]?.dev).toBe(true);
    const dependents = Object.entries(lock).filter(
      ([, entry]) => name.replace('node_modules/', '') in (entry.dependencies ?? {}),
    );
    expect(dependents.map(([at]) => at)).toEqual([]);
  });

  test('NOTICE names package, version and licence', () => {
    const { version } = z
      .object({ version: z.string() })
      .parse(JSON.parse(read('node_modules/@initia/builder.js/package.json')));
    for (const words of ['@initia/builder.js', version, 'Business Source License 1.1', 'no production image'])
      expect(read('NOTICE')).toContain(words);
  });
});

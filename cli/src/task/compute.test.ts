import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { computing, offerCompute } from '@scs/protocol/testing/compute.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { encodeGenesis } from '@scs/protocol/governance';
import { moduleDigest } from '@scs/protocol/rules';
import { encodeTaskResult, type TaskResult } from '@scs/protocol/task';
import { aCatalogueOfNumbers, aGenesis } from '@scs/protocol/testing/genesis.ts';
import { aModule } from '@scs/protocol/testing/modules.ts';
import { resultJson } from '@scs/client/internal/spec-query/json.ts';
import { expectedError } from '@scs/client/internal/submit/expected-error.ts';
import { symphony } from '../testing/cli.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-compute-'));
afterAll(() => rmSync(folder, { recursive: true }));
cpSync(join(import.meta.dirname, '../../../examples/compute'), folder, { recursive: true });
const put = (name: string, content: string | Uint8Array): void => writeFileSync(join(folder, name), content);
put('genesis.bin', encodeGenesis(aGenesis({ catalogue: aCatalogueOfNumbers() })));
const resolve = (name: string, ...args: string[]) =>
  symphony(['resolve', '-f', join(folder, `${name}.yaml`), '--genesis', join(folder, 'genesis.bin'), ...args]);
const changed = (name: string, from: RegExp, to: string) => {
  put('changed.yaml', readFileSync(join(folder, `${name}.yaml`), 'utf8').replace(from, to));
  return resolve('changed');
};
const code = aModule('');

test.each([
  ['lapsed-regulars', 'rule              coffee_days at least 5'],
  ['keep-habits', 'coffees, teas, kept by each Vault as habits'],
  ['use-habits', 'rule              kept/teas at least 1'],
  ['own-program', `module ${moduleDigest(code)}`],
])('the example %s resolves', async (name, said) => {
  put('program.wasm', code);
  const { out, err } = await resolve(name);
  expect(out, err).toContain(said);
  expect(JSON.parse((await resolve(name, '-o', 'json')).out)).toHaveProperty('plan.compute.output.kind');
});

test.each([
  ['an import', aModule('', { more: '(import "env" "now" (func))' }), /import.*ProgramRefused/],
  ['an endless loop', aModule('(loop (br 0))'), /endless loop.*ProgramRefused/],
  ['5 MB of code', new Uint8Array(5_000_000), /program.wasm has 5000000 bytes.*262144/],
  ['no bytes', new Uint8Array(), /program.wasm is empty/],
])('a module with %s is refused before anything is sent', async (_what, bytes, sentence) => {
  put('program.wasm', bytes);
  expect((await resolve('own-program')).err).toMatch(sentence);
});

test('N5: a digest beside the file pins the build', async () => {
  put('program.wasm', code);
  expect((await changed('own-program', /fuel: \d+/, `digest: ${'ab'.repeat(32)}`)).err).toContain(
    `has the digest ${moduleDigest(code)}`,
  );
});

test('a model comes from its file', async () => {
  const scored = () => changed('keep-habits', /features:\n.*?output:/s, 'score: { file: model.json }\n    output:');
  expect((await scored()).err).toMatch(/There is no .*model.json/);
  const model = { kind: 'logistic', features: [{ name: 'visits', kind: 'count', most: 9 }] };
  put('model.json', JSON.stringify(model));
  expect((await scored()).err).toMatch(/model.json.*parameters/s);
  put('model.json', JSON.stringify({ ...model, parameters: [1, 2, 3] }));
  expect((await scored()).out).toContain('score by a model of kind logistic');
});

const vector = { kind: 'vector' as const, length: 2, names: ['switched', 'stayed'], bound: 1, microRho: 31_250n };
const suppressed: TaskResult = {
  envelope: 'ab'.repeat(32),
  cells: [{ label: 'all' }],
  vaults: 4,
  epsilon: 500_000n,
  cellsPerSubject: 1,
  vector,
};
test('B4: the size of a sealed result does not tell whether its vector is suppressed', () => {
  const long = { ...vector, length: 500 };
  const values = Array.from({ length: 500 }, () => 123_456n);
  expect(encodeTaskResult({ ...suppressed, vector: long })).toHaveLength(
    encodeTaskResult({ ...suppressed, vector: { ...long, values } }).length,
  );
});

test.each([
  [100_000, []],
  [1_000, [expect.stringContaining('fewer than 30,000 subjects take part will often select nobody')]],
])('the best %i in a million are foretold with the error of threshold and count', (bestPerMillion, warnings) => {
  const world = offerCompute(World.ready());
  const audience = { expiresSeconds: 60, best: (bestPerMillion / 1e6).toFixed(3) };
  const plan = world.task(
    world.submit(computing({ features: [{ name: 'visits', kind: 'count', most: 9 }], output: { audience } })),
  ).plan!;
  const { vector: _, ...counted } = suppressed;
  const { halfWidth95 } = JSON.parse(resultJson({ ...counted, vaults: 3, epsilon: plan.epsilon, threshold: true })) as {
    halfWidth95: number;
  };
  expect(expectedError(plan, { vaults: 3 })).toMatchObject({
    errors: [{ figure: `±${halfWidth95}` }, { figure: '±10' }],
    warnings: warnings.map((text: unknown) => ({ text })),
  });
});

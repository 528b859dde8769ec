/** Runs the R code of docs/guides/python.md. R's own `lm` gives the truth. */
import { mkdtempDisposableSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repository } from '../../../tools/demo/folders.ts';
import { pythonEnvironment } from '../../../packages/python/testing/environment.ts';
import { cleanEnvironment } from './clients/programs.ts';
import { runR, rWithDriver, rWithReticulate, type Installation } from './clients/r.ts';
import { PASSWORD, serveSimulated } from './served.ts';

const INSTALL_MS = 900_000;
const page = readFileSync(join(repository, 'docs/guides/python.md'), 'utf8');
const [asking = '', ...fitting] = [...page.matchAll(/^```r\n([^]*?)^```/gm)].map(([, code]) => code);

/** Runs the code, and gives the value of its last expression. */
const valueOf = async <Value>(r: Installation, code: string, environment: NodeJS.ProcessEnv): Promise<Value> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-r-'));
  symlinkSync(join(repository, 'examples'), join(folder.path, 'examples'));
  writeFileSync(join(folder.path, '.scs-password'), `${PASSWORD}\n`);
  const script = `${code}\ncat(jsonlite::toJSON(.Last.value, digits = NA))\n`;
  return JSON.parse((await runR(r, script, folder.path, environment)).split('\n').at(-1)!);
};

test('DBI gives counts with their intervals, and pays once', { timeout: INSTALL_MS }, async () => {
  await using ending = new AsyncDisposableStack();
  const served = await serveSimulated(ending, 2500);
  const code = asking.replace('5433', String(served.port));
  type Buyers = { brand?: string; people: number; low: number; high: number }[];
  const buyers = await valueOf<Buyers>(await rWithDriver(), `${code}${code}buyers`, cleanEnvironment());
  expect(buyers.map(({ brand }) => brand)).toEqual(expect.arrayContaining(['National', 'Private']));
  for (const { brand = null, people, low, high } of buyers) {
    const truth = new Set(served.purchases.filter((one) => one['brand'] === brand).map(({ subject }) => subject)).size;
    expect(Math.abs(people - truth)).toBeLessThan(high - low);
  }
  expect(served.requests.filter(({ purpose }) => purpose === 'answer')).toHaveLength(1);
});

test('reticulate fits a model, and rehearses a study', { timeout: INSTALL_MS }, async () => {
  const compared = `
    pooled <- rbind(read.csv("examples/try/north.csv"), read.csv("examples/try/south.csv"))
    data.frame(
      truth = unname(c(coef(lm(creatinine ~ age + sex, pooled)), coef(lm(creatinine ~ sex, pooled))[2])),
      withoutNoise = c(as_frame(fit$without_noise$table)$coef, crude$truth[crude$statistic == "difference"]),
      value = c(estimates$coef, difference$value),
      error = unname(c(sqrt(diag(covariance)), (difference$high - difference$low) / 4)))`;
  type Compared = Record<'truth' | 'withoutNoise' | 'value' | 'error', number>[];
  const environment = await pythonEnvironment(join(repository, 'cli/src/main.ts'));
  const rows = await valueOf<Compared>(await rWithReticulate(), fitting.join('') + compared, environment);
  expect(rows).toHaveLength(4);
  for (const { truth, withoutNoise, value, error } of rows) {
    expect(Math.abs(withoutNoise - truth)).toBeLessThan(0.1 * error);
    expect(Math.abs(value - truth)).toBeLessThan(6 * error);
  }
});

/**
 * Copies the version of the root's package.json to the files that can't read it there. `--check`
 * only lists those that state another version, and then exits with 1.
 */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import manifest from '../../package.json' with { type: 'json' };

const root = join(import.meta.dirname, '../..');

/** The text before the version in the name of an image or of a release's file, or in its URL. */
const IN_NAMES = /(\bscs(?:-[a-z]+)*[-:/]|kubectl-symphony-|symphony_scs-|\.tar\):)\d+\.\d+\.\d+/g;

const PLACES: readonly (readonly [files: string, pattern: RegExp])[] = [
  ['package-lock.json', /("name": "symphony-core-system",\s+"version": ")[^"]+/g],
  ['charts/*/Chart.yaml', /^((?:version|appVersion): ).+/gm],
  ['charts/*/{values.yaml,README.md}', IN_NAMES],
  ['docs/{guides,operate,reference,start}/*.md', IN_NAMES],
  ['examples/{gitops/README.md,sql/report-cronjob.yaml}', IN_NAMES],
  ['operator/src/agent/config.ts', IN_NAMES],
];

const check = process.argv.includes('--check');
for (const [files, pattern] of PLACES)
  for (const file of globSync(files, { cwd: root })) {
    const text = readFileSync(join(root, file), 'utf8');
    const wanted = text.replaceAll(pattern, (_, before: string) => before + manifest.version);
    if (wanted === text) continue;
    if (check) {
      console.error(`${file} states another version than ${manifest.version}, which package.json has.`);
      process.exitCode = 1;
    } else writeFileSync(join(root, file), wanted);
  }

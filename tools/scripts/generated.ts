/**
 * Writes all generated files that are committed: copies of the version, protobuf code, CRDs, the
 * page of rules, the charts' schemas and READMEs, golden vectors and the references. `--check` only
 * lists the outdated files and exits with 1.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempDisposableSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

const root = resolve(import.meta.dirname, '../..');
const check = process.argv.includes('--check');

const run = (command: string, args: readonly string[], cwd = root): boolean => {
  const { status, error } = spawnSync(command, args, { cwd, stdio: 'inherit' });
  if (error) throw error;
  return status === 0;
};
const script = (file: string) => (): boolean =>
  run(process.execPath, [join(root, file), ...(check ? ['--check'] : [])]);

const filesOf = (folder: string): string[] =>
  existsSync(folder)
    ? readdirSync(folder, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map((entry) => join(entry.parentPath, entry.name).slice(folder.length + 1))
        .toSorted()
    : [];

/** Names of the files that only one of two folders has, or that differ. */
const differing = (wanted: string, present: string): string[] =>
  [...new Set([...filesOf(wanted), ...filesOf(present)])].filter((name) => {
    const a = join(wanted, name);
    const b = join(present, name);
    return !existsSync(a) || !existsSync(b) || !readFileSync(a).equals(readFileSync(b));
  });

/** buf has no check mode, so it writes to a temporary folder for comparison. */
const protobuf = (): boolean => {
  const proto = join(root, 'proto');
  if (!check) return run('buf', ['generate'], proto);
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-generated-'));
  if (!run('buf', ['lint'], proto) || !run('buf', ['generate', '-o', folder.path], proto)) return false;
  const stale = differing(join(folder.path, 'src/gen'), join(proto, 'src/gen'));
  for (const name of stale) console.error(`differs from its .proto file: proto/src/gen/${name}`);
  return stale.length === 0;
};

const steps: readonly (readonly [string, () => boolean])[] = [
  ['the version', script('tools/scripts/version.ts')],
  ['protobuf code', protobuf],
  ['custom resource definitions', script('protocol/scripts/generate-crds.ts')],
  ['the page of rules', script('protocol/scripts/generate-protocol-page.ts')],
  ['the references of resources, commands and error codes', script('tools/scripts/reference.ts')],
  ['charts: schema and README', script('charts/generate.ts')],
  ['golden vectors', script('test/vectors/generate.ts')],
];
const failed = steps.filter(([, step]) => !step()).map(([name]) => name);
if (failed.length > 0) {
  console.error(
    `${check ? 'Not up to date' : 'Not generated'}: ${failed.join(', ')}.${check ? ' Run: make generate, and commit what changes.' : ''}`,
  );
  process.exitCode = 1;
}

/**
 * Builds protocol/curve into src/task/masked-sums/curve-module.ts. With `--check` it writes
 * nothing, and fails if the committed module is not what the source gives. The bytes depend on the
 * compiler's version, so a machine without that one only checks that the source has not changed
 * since the last build.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

const RUST = '1.100.1';
const TARGET = 'wasm32-unknown-unknown';
const crate = join(import.meta.dirname, '../curve');
const committed = join(import.meta.dirname, '../src/task/masked-sums/curve-module.ts');
const sources = ['Cargo.toml', 'Cargo.lock', 'src/lib.rs'].map((file) => readFileSync(join(crate, file)));
const source = hash('sha256', Buffer.concat(sources));

const rustc = (...args: string[]): string =>
  spawnSync(process.env['RUSTC'] ?? 'rustc', args, { encoding: 'utf8' }).stdout?.trim() ?? '';
const hasRust =
  rustc('--version').startsWith(`rustc ${RUST} `) && existsSync(rustc('--print', 'target-libdir', '--target', TARGET));

const cargo = (args: readonly string[], flags: readonly string[] = []): void =>
  void execFileSync('cargo', [...args, '--locked', '--target', TARGET], {
    cwd: crate,
    stdio: 'inherit',
    env: { ...process.env, CARGO_TARGET_DIR: 'build', CARGO_ENCODED_RUSTFLAGS: flags.join('\x1f') },
  });

const build = (): string => {
  cargo(['fetch']);
  // Messages of panics name source files, which lie elsewhere on each machine.
  const registries = join(process.env['CARGO_HOME'] ?? join(homedir(), '.cargo'), 'registry/src');
  const remaps = readdirSync(registries).map((name) => `--remap-path-prefix=${join(registries, name)}=crates`);
  cargo(['build', '--release'], remaps);
  return `// Written by \`npm run curve\` from protocol/curve with Rust ${RUST}. Do not edit.
// SHA-256 of the source: ${source}
/** The WebAssembly module in base64, so that a bundle carries it as it does any other code. */
export const CURVE_MODULE: string =
  '${readFileSync(join(crate, 'build', TARGET, 'release/scs_curve.wasm'), 'base64')}';
`;
};

const fail = (message: string): never => {
  console.error(message);
  return process.exit(1);
};
const needed = `Rust ${RUST} with the target ${TARGET} (rustup toolchain install ${RUST} --target ${TARGET})`;

if (!process.argv.includes('--check'))
  writeFileSync(committed, hasRust ? build() : fail(`Building the curve needs ${needed}.`));
else {
  const text = readFileSync(committed, 'utf8');
  if (!text.includes(source) || (hasRust && text !== build()))
    fail('protocol/src/task/masked-sums/curve-module.ts is not what protocol/curve gives. Run `npm run curve`.');
  console.log(
    hasRust
      ? 'The curve was rebuilt to the same bytes.'
      : `The curve's source is unchanged. Rebuilding it needs ${needed}.`,
  );
}

/** Builds and tests Move packages. Each call runs the compiler in a process of its own. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, open, readFile, readdir, rm } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';

/** The request to the compiler process. It is internal to the toolchain. */
export type CompilerRequest = {
  readonly command: 'build' | 'test';
  readonly packageDir: string;
  readonly installDir: string;
  readonly namedAddresses: Readonly<Record<string, string>>;
  readonly filter?: string;
};

/** A compiled package, as used by `publishPackage` and the devnet's genesis. */
export type CompiledPackage = {
  readonly name: string;
  /** The package's own modules in publishing order, with dependencies first. */
  readonly modules: readonly { readonly name: string; readonly bytecode: Uint8Array }[];
  /** Move source by file name, for the table of abort names. */
  readonly sources: readonly { readonly file: string; readonly text: string }[];
};

export type MoveTest = { readonly name: string; readonly passed: boolean };
export type MoveTestReport = { readonly ok: boolean; readonly tests: readonly MoveTest[]; readonly output: string };

/** The compiler rejected the package or crashed. `output` has its full output. */
export class MoveCompilerError extends Error {
  readonly code = 'MoveCompilerFailed';
  readonly output: string;
  constructor(packageDir: string, output: string) {
    super(`The Move compiler refused ${path.basename(packageDir)}:\n${output}`);
    this.output = output;
  }
}

const processFile = fileURLToPath(new URL('./compiler-process.ts', import.meta.url));
const outputLimitBytes = 16 * 1024 * 1024;
const timeoutMs = 120_000;

/** Sends the output to a file, because the library dies when a pipe is full. */
const runCompiler = async (request: CompilerRequest): Promise<{ ok: boolean; output: string }> => {
  await using log = await open(path.join(request.installDir, 'output.txt'), 'w+');
  const child = spawn(
    process.execPath,
    ['--disable-warning=ExperimentalWarning', processFile, JSON.stringify(request)],
    {
      stdio: ['ignore', log.fd, log.fd],
      timeout: timeoutMs,
    },
  );
  const [code, signal] = (await once(child, 'close')) as [number | null, string | null];
  const output = Buffer.alloc(Math.min((await log.stat()).size, outputLimitBytes));
  await log.read(output, 0, output.length, 0);
  const text = stripVTControlCharacters(output.toString('utf8')).trim();
  const hasCrashed = code !== 0 && code !== 1;
  if (hasCrashed) return { ok: false, output: `${text}\nThe compiler process ended with ${signal ?? code}.` };
  return { ok: code === 0, output: text };
};

const readModules = async (folder: string): Promise<Map<string, Uint8Array>> => {
  const files = (await readdir(folder)).filter((f) => f.endsWith('.mv')).toSorted();
  const readModule = async (file: string): Promise<[name: string, bytecode: Uint8Array]> => [
    path.basename(file, '.mv'),
    await readFile(path.join(folder, file)),
  ];
  return new Map(await Promise.all(files.map(readModule)));
};

const readSources = async (packageDir: string): Promise<CompiledPackage['sources']> => {
  const folder = path.join(packageDir, 'sources');
  const files = (await readdir(folder, { recursive: true })).filter((f) => f.endsWith('.move')).toSorted();
  return Promise.all(files.map(async (file) => ({ file, text: await readFile(path.join(folder, file), 'utf8') })));
};

const packageName = async (packageDir: string): Promise<string> => {
  const manifest = await readFile(path.join(packageDir, 'Move.toml'), 'utf8');
  const name = /^\s*name\s*=\s*"([^"]+)"/m.exec(manifest)?.[1];
  if (name === undefined) throw new Error(`No package name in ${packageDir}/Move.toml`);
  return name;
};

/** Matches `module scs::escrow`, and captures `escrow`. */
const moduleHeader = /^\s*module\s+\w+::(\w+)/gm;
const moduleUse = (name: string): RegExp => new RegExp(`\\b\\w+::${name}\\b`);
const friendDeclaration = /^\s*friend\s.*$/gm;
const lineComment = /\/\/.*$/gm;

/** Returns those of `names` that a source uses. Friend declarations and comments don't count. */
const modulesUsedIn = (source: string, names: readonly string[]): string[] => {
  const code = source.replace(friendDeclaration, '').replace(lineComment, '');
  return names.filter((name) => moduleUse(name).test(code));
};

/** Sorts modules by their dependencies, and ties by name so that the order is stable. */
const publishOrder = (names: readonly string[], sources: CompiledPackage['sources']): string[] => {
  const sourceByModule = new Map<string, string>();
  for (const { text } of sources) {
    for (const [, name = ''] of text.matchAll(moduleHeader)) sourceByModule.set(name, text);
  }
  const order: string[] = [];
  const seen = new Set<string>();
  const visit = (name: string): void => {
    if (seen.has(name)) return;
    seen.add(name);
    for (const used of modulesUsedIn(sourceByModule.get(name) ?? '', names)) visit(used);
    order.push(name);
  };
  for (const name of names) visit(name);
  return order;
};

/** Provides a temporary build folder, so that concurrent builds never share one. */
const withInstallDir = async <T>(use: (dir: string) => Promise<T>): Promise<T> => {
  const dir = await mkdtemp(path.join(os.tmpdir(), 'scs-move-'));
  try {
    return await use(dir);
  } finally {
    await rm(dir, { recursive: true, force: true });
  }
};

/**
 * Compiles the Move package in `dir` (language 2.1, bytecode 7). `namedAddresses` fills the
 * addresses that its Move.toml leaves as `"_"`. It writes nothing into the source tree. Throws
 * `MoveCompilerError` with the compiler's output.
 */
export const buildPackage = async (
  dir: string,
  options: { namedAddresses?: Readonly<Record<string, string>> } = {},
): Promise<CompiledPackage> =>
  withInstallDir(async (installDir) => {
    const packageDir = path.resolve(dir);
    const { ok, output } = await runCompiler({
      command: 'build',
      packageDir,
      installDir,
      namedAddresses: options.namedAddresses ?? {},
    });
    if (!ok) throw new MoveCompilerError(packageDir, output);
    const [name, sources] = await Promise.all([packageName(packageDir), readSources(packageDir)]);
    const modules = await readModules(path.join(installDir, 'build', name, 'bytecode_modules'));
    const order = publishOrder([...modules.keys()], sources);
    return { name, sources, modules: order.map((n) => ({ name: n, bytecode: modules.get(n) ?? new Uint8Array() })) };
  });

/** Matches `[ PASS ] 0x1::escrow::locks`, and captures the verdict and the test's name. */
const resultLine = /^\[\s*(PASS|FAIL|TIMEOUT)\s*\]\s+(\S+)/gm;

/** Runs the package's `#[test]` functions. Compile errors and failures are reported, not thrown. */
export const testPackage = async (
  dir: string,
  options: { filter?: string; namedAddresses?: Readonly<Record<string, string>> } = {},
): Promise<MoveTestReport> =>
  withInstallDir(async (installDir) => {
    const { ok, output } = await runCompiler({
      command: 'test',
      packageDir: path.resolve(dir),
      installDir,
      namedAddresses: options.namedAddresses ?? {},
      ...(options.filter === undefined ? {} : { filter: options.filter }),
    });
    const tests = [...output.matchAll(resultLine)].map(([, verdict, name = '']): MoveTest => ({
      name,
      passed: verdict === 'PASS',
    }));
    return { ok: ok && tests.every((t) => t.passed), tests, output };
  });

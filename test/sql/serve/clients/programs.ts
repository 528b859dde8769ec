/** Real clients of PostgreSQL. Each is fetched into the tool cache where the machine lacks it. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { installPackages } from '../../../../tools/scripts/host/conda.ts';
import { python3 } from '../../../../tools/scripts/host/interpreter.ts';
import { withLock } from '../../../../tools/scripts/host/lock.ts';
import { toolsFolder } from '../../../../tools/scripts/host/paths.ts';
import { step } from '../../../../tools/scripts/host/progress.ts';
import { run, tryRun, type RunResult } from '../../../../tools/scripts/host/run.ts';
import { installing } from '../../../../tools/scripts/host/unavailable.ts';
import { installPythonPackages } from '../../../../tools/bench/python.ts';
import { ensurePsql } from '../../../../tools/cluster/postgres.ts';
import { starts } from '../../../../tools/cluster/tools/unpack.ts';

const JDBC_VERSION = '42.7.15';
const COPY_ARTIFACT = 'org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy';
/** Both of Java's runs are too short for its optimizer to pay off. */
const QUICK_JAVA = '-XX:TieredStopAtLevel=1';

interface Program {
  readonly path: string;
  readonly environment?: Readonly<Record<string, string>>;
}

/** Debian's Java works only where it is installed, so this takes conda-forge's. */
const findJavaProgram = async (name: 'java' | 'mvn'): Promise<Program> => {
  // Java runs a source file only if it has its compiler.
  if (await starts(name === 'java' ? 'javac' : name)) return { path: name };
  const lock = join(import.meta.dirname, 'java.lock');
  const folder = await withLock(join(toolsFolder(), 'java.lock'), () => installPackages('Java and Maven', lock));
  return { path: join(folder, 'bin', name), environment: { JAVA_HOME: join(folder, 'lib/jvm') } };
};

/** The user's PG* variables would steer every client. */
export const cleanEnvironment = (): NodeJS.ProcessEnv =>
  Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('PG')));

/** Runs the script, and goes on after an error. Errors and notices have their SQLSTATE. */
export const psql = async (url: string, script: string): Promise<RunResult> => {
  const path = await ensurePsql();
  const env = { ...cleanEnvironment(), LC_ALL: 'C.UTF-8' };
  return tryRun(path, ['--no-psqlrc', '--no-password', '--set=VERBOSITY=verbose', url], { input: script, env });
};

/** Runs a script of this folder with pandas and its drivers. It prints JSON as its last line. */
export const python = async (url: string, script: string, ...args: readonly string[]): Promise<string> => {
  const requirements = readFileSync(join(import.meta.dirname, 'requirements.txt'), 'utf8')
    .trim()
    .split('\n');
  const packages = await installPythonPackages(...requirements);
  const env = { ...cleanEnvironment(), PYTHONPATH: packages, SCS_URL: url };
  return run(python3(), [join(import.meta.dirname, script), ...args], { env });
};

export const jdbc = async (url: string): Promise<string> => {
  const jar = join(toolsFolder(), `postgresql-${JDBC_VERSION}.jar`);
  await withLock(`${jar}.lock`, async () => {
    if (existsSync(jar)) return;
    const args = ['--quiet', '--batch-mode', COPY_ARTIFACT, `-Dartifact=org.postgresql:postgresql:${JDBC_VERSION}`];
    const maven = await findJavaProgram('mvn');
    const env = {
      ...process.env,
      ...maven.environment,
      MAVEN_OPTS: `${process.env['MAVEN_OPTS'] ?? ''} ${QUICK_JAVA}`,
    };
    const copy = () => run(maven.path, [...args, `-DoutputDirectory=${toolsFolder()}`], { env, cwd: toolsFolder() });
    const driver = "PostgreSQL's JDBC driver";
    await step(`${driver}, from Maven Central into the tool cache`, () => installing(driver, copy));
  });
  const { host, username, password } = new URL(url);
  const address = `jdbc:postgresql://${host}/scs?user=${username}&password=${password}`;
  const java = await findJavaProgram('java');
  return run(java.path, [
    QUICK_JAVA,
    '-Duser.timezone=America/New_York',
    '-cp',
    jar,
    join(import.meta.dirname, 'Jdbc.java'),
    address,
  ]);
};

/** Real clients of PostgreSQL. Each is fetched where the machine lacks it. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { withLock } from '../../../../scripts/host/lock.ts';
import { toolsFolder } from '../../../../scripts/host/paths.ts';
import { findIn, pathFolders } from '../../../../scripts/host/programs.ts';
import { step } from '../../../../scripts/host/progress.ts';
import { run, tryRun, type RunResult } from '../../../../scripts/host/run.ts';
import { installPythonPackages } from '../../../bench/python.ts';
import { ensureSystemPrograms } from '../../../cluster/tools/debian.ts';

const JDBC_VERSION = '42.7.8';
const COPY_ARTIFACT = 'org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy';
/** Both of Java's runs are too short for its optimizer to pay off. */
const QUICK_JAVA = '-XX:TieredStopAtLevel=1';

const ensure = async (program: string, debianPackage: string): Promise<void> => {
  if (findIn(pathFolders(), program) === undefined) await ensureSystemPrograms([debianPackage]);
};

/** The user's PG* variables would steer every client. */
export const cleanEnvironment = (): NodeJS.ProcessEnv =>
  Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('PG')));

/** Runs the script, and goes on after an error. Errors and notices have their SQLSTATE. */
export const psql = async (url: string, script: string): Promise<RunResult> => {
  await ensure('psql', 'postgresql-client');
  const env = { ...cleanEnvironment(), LC_ALL: 'C.UTF-8' };
  return tryRun('psql', ['--no-psqlrc', '--no-password', '--set=VERBOSITY=verbose', url], { input: script, env });
};

/** Runs a script of this folder with pandas and its drivers. It prints JSON as its last line. */
export const python = async (url: string, script: string, ...args: readonly string[]): Promise<string> => {
  const requirements = readFileSync(join(import.meta.dirname, 'requirements.txt'), 'utf8')
    .trim()
    .split('\n');
  const packages = await installPythonPackages(...requirements);
  const env = { ...cleanEnvironment(), PYTHONPATH: packages, SCS_URL: url };
  return run('python3', [join(import.meta.dirname, script), ...args], { env });
};

export const jdbc = async (url: string): Promise<string> => {
  const jar = join(toolsFolder(), `postgresql-${JDBC_VERSION}.jar`);
  await ensure('javac', 'default-jdk-headless');
  if (!existsSync(jar)) await ensure('mvn', 'maven');
  await withLock(`${jar}.lock`, async () => {
    if (existsSync(jar)) return;
    const args = ['--quiet', '--batch-mode', COPY_ARTIFACT, `-Dartifact=org.postgresql:postgresql:${JDBC_VERSION}`];
    const env = { ...process.env, MAVEN_OPTS: `${process.env['MAVEN_OPTS'] ?? ''} ${QUICK_JAVA}` };
    await step("PostgreSQL's JDBC driver, from Maven Central into the tool cache", () =>
      run('mvn', [...args, `-DoutputDirectory=${toolsFolder()}`], { env, cwd: toolsFolder() }),
    );
  });
  const { host, username, password } = new URL(url);
  const address = `jdbc:postgresql://${host}/scs?user=${username}&password=${password}`;
  return run('java', [
    QUICK_JAVA,
    '-Duser.timezone=America/New_York',
    '-cp',
    jar,
    join(import.meta.dirname, 'Jdbc.java'),
    address,
  ]);
};

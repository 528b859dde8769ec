/** Helm over this repository's charts, for tests: render, or install into an API server. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { parseAllDocuments } from 'yaml';
import { encodeGenesis, type Genesis } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { ensureHelm } from '../../../tools/cluster/tools/tools.ts';

export type Chart = 'scs' | 'scs-enterprise' | 'scs-signer';
/** An object as Helm writes it. */
export type Rendered = KubeObject & {
  readonly apiVersion: string;
  readonly kind: string;
  readonly spec?: unknown;
  readonly data?: Readonly<Record<string, string>>;
};

export type ChartOptions = {
  readonly namespace?: string;
  /** The genesis; null leaves it out, a string is taken as the file's text. */
  readonly genesis?: Genesis | string | null;
  /** `--set` arguments. */
  readonly set?: readonly string[];
  /** Further arguments of `install`. */
  readonly flags?: readonly string[];
  /** A file of values, from the repository's root. */
  readonly values?: string;
  /** Kubernetes that `template` renders for. */
  readonly kubeVersion?: string;
  /** The version that `template` gives the chart, as Flux does. */
  readonly version?: string;
  /** Whether `template` renders the objects of `helm test` too. */
  readonly withTests?: true;
};

export type Helm = {
  template(chart: Chart, options?: ChartOptions): Promise<Rendered[]>;
  /** Returns Helm's error message. Throws if Helm succeeds. */
  refusal(chart: Chart, options?: ChartOptions): Promise<string>;
  lint(chart: Chart, options?: ChartOptions): Promise<string>;
  /** Installs, or upgrades what is installed. */
  install(release: string, chart: Chart, kubeconfig: string, options?: ChartOptions): Promise<string>;
  /** The objects of a release as the API server got them. */
  installed(release: string, namespace: string, kubeconfig: string): Promise<Rendered[]>;
  uninstall(release: string, namespace: string, kubeconfig: string): Promise<string>;
  /** Removes what Helm wrote beside us. */
  close(): void;
};

/** Newest Kubernetes that the charts are tried with; Helm alone would assume its own library's. */
const KUBE_VERSION = '1.37.0';
const chartFolder = (chart: Chart): string => resolve(import.meta.dirname, '../../../charts', chart);

const ofTheCluster = /^(Cluster|CustomResource|MutatingAdmission|ValidatingAdmission)/;
/** Helm puts objects without a namespace into the release's namespace. */
const placed = (object: Rendered, namespace: string): Rendered =>
  ofTheCluster.test(object.kind) ? object : { ...object, metadata: { namespace, ...object.metadata } };

const objectsOf = (manifest: string, namespace: string): Rendered[] =>
  parseAllDocuments(manifest)
    .map((document) => document.toJS() as Rendered | null)
    .filter((object) => object !== null)
    .map((object) => placed(object, namespace));

export const openHelm = async (): Promise<Helm> => {
  const command = await ensureHelm();
  const folder = mkdtempSync(join(tmpdir(), 'scs-helm-'));
  const env = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(https?|all)_proxy$/i.test(name))),
    HELM_CACHE_HOME: join(folder, 'cache'),
    HELM_CONFIG_HOME: join(folder, 'config'),
    HELM_DATA_HOME: join(folder, 'data'),
  };
  const helm = async (args: readonly string[], more: NodeJS.ProcessEnv = {}): Promise<string> =>
    (await promisify(execFile)(command, [...args], { env: { ...env, ...more }, maxBuffer: 32 * 1024 * 1024 })).stdout;
  let files = 0;
  const valuesOf = (chart: Chart, { genesis = aGenesis(), set = ['simulation=true'], values }: ChartOptions) => {
    // The tests' masters have no bucket.
    const flags = [...(chart === 'scs' ? ['masters.requireBackup=false'] : []), ...set].flatMap((value) => [
      '--set',
      value,
    ]);
    if (values) flags.push('--values', resolve(import.meta.dirname, '../../..', values));
    if (genesis === null) return flags;
    const file = join(folder, `genesis-${(files += 1)}.bin`);
    mkdirSync(folder, { recursive: true });
    writeFileSync(file, typeof genesis === 'string' ? genesis : encodeGenesis(genesis));
    return [...flags, '--set-file', `genesis=${file}`];
  };
  const template = async (chart: Chart, options: ChartOptions = {}): Promise<Rendered[]> => {
    const { version } = options;
    if (version) await helm(['package', chartFolder(chart), '--version', version, '--destination', folder]);
    const args = [
      'template',
      'test',
      version ? join(folder, `${chart}-${version}.tgz`) : chartFolder(chart),
      ...(options.withTests ? [] : ['--skip-tests']),
      '--kube-version',
      options.kubeVersion ?? KUBE_VERSION,
      '-n',
      options.namespace ?? 'scs',
    ];
    return objectsOf(await helm([...args, ...valuesOf(chart, options)]), options.namespace ?? 'scs');
  };
  return {
    template,
    refusal: (chart, options) =>
      template(chart, options).then(
        () => {
          throw new Error(`helm accepted ${JSON.stringify(options?.set)}`);
        },
        (thrown: Error & { stderr?: string }) => thrown.stderr ?? thrown.message,
      ),
    lint: (chart, options = {}) =>
      helm(['lint', '--strict', chartFolder(chart), '--kube-version', KUBE_VERSION, ...valuesOf(chart, options)]),
    install: (release, chart, kubeconfig, options = {}) => {
      const namespace = options.namespace ?? 'scs';
      const args = ['upgrade', '--install', release, chartFolder(chart), '-n', namespace, ...valuesOf(chart, options)];
      return helm([...args, ...(options.flags ?? [])], { KUBECONFIG: kubeconfig });
    },
    installed: async (release, namespace, kubeconfig) =>
      objectsOf(await helm(['get', 'manifest', release, '-n', namespace], { KUBECONFIG: kubeconfig }), namespace),
    uninstall: (release, namespace, kubeconfig) =>
      helm(['uninstall', release, '-n', namespace, '--cascade', 'background'], { KUBECONFIG: kubeconfig }),
    close: () => rmSync(folder, { recursive: true, force: true }),
  };
};

/** The one object of a kind and name. */
export const theOne = (objects: readonly Rendered[], kind: string, name: string): Rendered => {
  const found = objects.filter((object) => object.kind === kind && object.metadata.name === name);
  if (found.length !== 1 || !found[0]) throw new Error(`${found.length} objects ${kind}/${name}`);
  return found[0];
};

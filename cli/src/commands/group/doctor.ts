/** `doctor` checks a cluster before or after either chart is installed. `helm test` runs it too. */
import { ownKubeConfig } from '@scs/client/cluster';
import { ScsError } from '@scs/client/core';
import { attempt } from '../../doctor/attempt.ts';
import { clusterFindings } from '../../doctor/cluster.ts';
import { examine } from '../../doctor/examine.ts';
import { nameCollisionFindings } from '../../doctor/name-collisions.ts';
import { probeFindings } from '../../doctor/probes.ts';
import { readRenderedChart } from '../../doctor/rendered-chart.ts';
import { defineCommand, outputOption, type Invocation } from '../../shell/command.ts';
import { readManifestFile } from '../../shell/manifest-file.ts';
import { formatOf } from '../../shell/options.ts';

const VERDICTS = { good: 'ok', idle: 'ok', waiting: 'note', bad: 'wrong' } as const;

type Findings = Awaited<ReturnType<typeof clusterFindings>>;

interface Row {
  readonly verdict: (typeof VERDICTS)[keyof typeof VERDICTS];
  readonly name: string;
  readonly message: string;
  readonly reason?: string | undefined;
}

const VERDICT_WIDTH = 7;

const printRows = ({ out }: Invocation, rows: readonly Row[]): void => {
  const nameWidth = Math.max(...rows.map(({ name }) => name.length)) + 2;
  for (const { verdict, name, message, reason } of rows) {
    const oneLine = message.replaceAll(/\s+/g, ' ');
    const code = verdict !== 'ok' && reason ? ` (${reason})` : '';
    out(`${verdict.padEnd(VERDICT_WIDTH)}${name.padEnd(nameWidth)}${oneLine}${code}`);
  }
};

const assertHealthy = (rows: readonly Row[]): void => {
  const wrongCount = rows.filter(({ verdict }) => verdict === 'wrong').length;
  if (wrongCount === 0) return;
  const subject = wrongCount === 1 ? 'One thing is' : `${wrongCount} things are`;
  throw new ScsError('InstallationUnhealthy', `${subject} wrong. docs/troubleshooting.md explains the codes.`);
};

const beforeInstalling = async (invocation: Invocation<'file'>, namespace: string): Promise<Findings> => {
  const chart = readRenderedChart(await readManifestFile(invocation, 'the output of helm template'));
  return [
    ...(await clusterFindings(invocation, chart)),
    ...(await attempt('probes', () => probeFindings(invocation, namespace, chart))),
  ];
};

export const doctor = defineCommand({
  usage: 'kubectl symphony doctor [-n NAMESPACE] [-f FILE]',
  about: `Looks at the genesis, pods, volumes, masters and Vaults in a namespace, and ends with 1 if something is wrong. It changes
nothing, and reads no Secret. It needs the role "view" there, and for the masters "get" on pods/proxy.
With "get" on persistentvolumes, it also sees whether a journal lies on its Vault's node. It names other resources that
share a name with one of SCS's, and says what to type for each.

Where an earlier release's chart of masters, an enterprise or a signer is installed, it lists the changelog's rows that
apply to the upgrade. The operator needs "list" on the Tasks, roles and bindings of the whole cluster for that.

With -f it checks the cluster before you install: version, storage class and clocks. Short-lived pods in the namespace
then try the images, DNS, the masters and the chain, under the chart's NetworkPolicies.

  helm template scs CHART -n scs -f values.yaml --kube-version 1.34.0 | kubectl symphony doctor -n scs -f -`,
  options: {
    file: { short: 'f', value: 'FILE', help: 'output of helm template for either chart; - is standard input' },
    'chain-url': {
      value: 'URL',
      help: "check the contracts through this node (or $SCS_CHAIN_URL); the masters' check is shown without it",
    },
    output: outputOption('text or json'),
    namespace: { short: 'n', value: 'NS', help: 'namespace of the masters, an enterprise or a signer (default: scs)' },
    context: { value: 'NAME', help: 'kubeconfig context' },
    kubeconfig: { value: 'FILE', help: 'kubeconfig file' },
  },
  run: async (given) => {
    const invocation = { ...given, kubeConfig: ownKubeConfig(given) };
    const format = formatOf(invocation, ['text', 'json']);
    const namespace = invocation.text('namespace') ?? 'scs';
    const chartFindings =
      invocation.text('file') === undefined
        ? await examine(invocation, namespace)
        : await beforeInstalling(invocation, namespace);
    // If no chart is installed or given, only the cluster itself can be checked.
    const findings = [
      ...(chartFindings ?? (await clusterFindings(invocation))),
      ...(await nameCollisionFindings(invocation)),
    ];

    const rows = findings.map(({ mood, ...finding }): Row => ({ verdict: VERDICTS[mood], ...finding }));
    if (format === 'json') invocation.out(JSON.stringify({ findings: rows }, null, 2));
    else printRows(invocation, rows);

    if (!chartFindings)
      throw new ScsError(
        'NotFound',
        `No chart of SCS is installed in namespace ${namespace}. Name another by -n NAMESPACE. To try images and connections before you install, give the output of helm template by -f.`,
      );
    assertHealthy(rows);
  },
});

/** `doctor` says what is wrong with an installation of either chart. `helm test` runs it too. */
import { ScsError } from '@scs/client/core';
import type { CliCommand } from '../../shell/command.ts';
import { formatOf, kubeOptions } from '../../shell/options.ts';

const VERDICTS = { good: 'ok', idle: 'ok', waiting: 'note', bad: 'wrong' } as const;

export const doctor: CliCommand = {
  help: `kubectl symphony doctor [-n NAMESPACE]

Looks at the genesis, pods, volumes, masters and Vaults in a namespace, and ends with 1 if something is wrong. It changes
nothing, and reads no Secret. It needs the role "view" there, and for the masters "get" on pods/proxy.

  -o, --output FORMAT   text or json
  -n, --namespace NS    namespace of the masters or of an enterprise (default: scs)
  --context NAME        kubeconfig context
  --kubeconfig FILE     kubeconfig file`,
  options: { ...kubeOptions, output: { type: 'string', short: 'o', default: 'text' } },
  run: async (invocation) => {
    const format = formatOf(invocation, ['text', 'json']);
    const { examine } = await import('../../doctor/examine.ts');
    const findings = (await examine(invocation, invocation.text('namespace') ?? 'scs')).map(({ mood, ...finding }) => ({
      verdict: VERDICTS[mood],
      ...finding,
    }));
    const width = Math.max(...findings.map(({ name }) => name.length));
    if (format === 'json') invocation.out(JSON.stringify({ findings }, null, 2));
    else
      for (const { verdict, name, message, reason } of findings) {
        const code = verdict !== 'ok' && reason ? ` (${reason})` : '';
        invocation.out(`${verdict.padEnd(7)}${name.padEnd(width + 2)}${message.replaceAll(/\s+/g, ' ')}${code}`);
      }
    const { length } = findings.filter(({ verdict }) => verdict === 'wrong');
    if (length > 0)
      throw new ScsError(
        'InstallationUnhealthy',
        `${length === 1 ? 'One thing is' : `${length} things are`} wrong. docs/troubleshooting.md explains the codes.`,
      );
  },
};

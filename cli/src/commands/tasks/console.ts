/** `console` serves the plugin as a web page on this machine. */
import type { CliCommand } from '../../shell/command.ts';
import { runConsole } from '../../console/console.ts';
import { GENESIS_HELP, portOf } from '../../shell/options.ts';

const consoleCommand: CliCommand = {
  help: `kubectl symphony console [--keys FOLDER] [--chain-url URL]

Serves a page on 127.0.0.1 and opens it. Your keys stay on this machine, and the page shows what your kubeconfig may see.

  --keys FOLDER         key folder, to submit, open results and see money (or $SCS_KEYS)
  --chain-url URL       Aptos fullnode REST API, ending in /v1 (or $SCS_CHAIN_URL)
  --masters ADDRESSES   for an enterprise's earnings: the public ports of the three masters
  --questions FOLDER    where saved questions are kept (default: ~/.local/share/symphony/questions)
  --port PORT           port on 127.0.0.1 (default: any free one)
  --no-open             print the link and start no browser ($BROWSER names another browser)
${GENESIS_HELP}
  -n, --namespace NS    show this namespace alone (default: all if you may, else the context's)
  --context NAME        kubeconfig context
  --kubeconfig FILE     kubeconfig file`,
  run: (invocation) => runConsole(invocation, portOf(invocation)),
};
export { consoleCommand as console };

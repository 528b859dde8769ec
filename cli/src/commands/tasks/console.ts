/** `console` serves the plugin as a web page on this machine. */
import { pinned } from '@scs/client/cluster';
import { runConsole } from '@scs/console/analyst';
import { defineCommand } from '../../shell/command.ts';
import { GENESIS_OPTIONS, portOf } from '../../shell/options.ts';
import { groupAccess } from '../../console-ports/group-access.ts';

const consoleCommand = defineCommand({
  usage: 'kubectl symphony console [--keys FOLDER] [--chain-url URL]',
  about:
    'Serves a page on 127.0.0.1 and opens it. Your keys stay on this machine, and the page shows what your kubeconfig may see.',
  options: {
    keys: { value: 'FOLDER', help: 'key folder, to submit, open results and see money (or $SCS_KEYS)' },
    'chain-url': { value: 'URL', help: 'Aptos fullnode REST API, ending in /v1 (or $SCS_CHAIN_URL)' },
    masters: { value: 'ADDRESSES', help: "for an enterprise's earnings: the public ports of the three masters" },
    questions: { value: 'FOLDER', help: 'where saved questions are kept (default: ~/.local/share/symphony/questions)' },
    port: { value: 'PORT', help: 'port on 127.0.0.1 (default: any free one)' },
    'no-open': { help: 'print the link and start no browser ($BROWSER names another browser)' },
    ...GENESIS_OPTIONS,
    namespace: {
      short: 'n',
      value: 'NS',
      help: "show this namespace alone (default: all if you may, else the context's)",
    },
    context: { value: 'NAME', help: 'kubeconfig context' },
    kubeconfig: { value: 'FILE', help: 'kubeconfig file' },
  },
  run: (given) => {
    const port = portOf(given);
    const invocation = pinned(given);
    const settings = { ...invocation, opensBrowser: !invocation.flag('no-open') };
    return runConsole(settings, { port, questions: invocation.text('questions'), access: groupAccess(invocation) });
  },
});
export { consoleCommand as console };

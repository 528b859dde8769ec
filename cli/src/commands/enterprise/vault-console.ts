/** `vault console` serves the owners' page of one Vault on this machine. */
import { runOwnerConsole } from '../../console/owner/owner-console.ts';
import type { CliCommand } from '../../shell/command.ts';
import { GENESIS_HELP, portOf, VAULT_HELP } from '../../shell/options.ts';
import { vaultName } from '../../vault/verb.ts';

export const vaultConsole: CliCommand = {
  help: `kubectl symphony vault console NAME -n NAMESPACE

Serves a page on 127.0.0.1 and opens it: the requests that wait, the log, budgets, earnings, sources and consents.
It reaches the Vault as the other vault commands do, with your own rights, and needs no keys.

  --port PORT           port on 127.0.0.1 (default: any free one)
  --no-open             print the link and start no browser ($BROWSER names another browser)
${GENESIS_HELP}
${VAULT_HELP}`,
  arguments: 1,
  run: (invocation) => runOwnerConsole(invocation, vaultName(invocation.positionals[0]), portOf(invocation)),
};

/** `vault console` serves the owners' page of one Vault on this machine. */
import { besideVault, ownKubeConfig, pinned } from '@scs/client/cluster';
import { withTexts } from '@scs/client/core';
import { runOwnerConsole } from '@scs/console/owner';
import { defineCommand } from '../../shell/command.ts';
import { GENESIS_OPTIONS, portOf, VAULT_OPTIONS } from '../../shell/options.ts';
import { vaultName } from '../../vault/verb.ts';
import { vaultAccess } from '../../console-ports/vault-access.ts';

export const vaultConsole = defineCommand({
  usage: 'kubectl symphony vault console NAME -n NAMESPACE',
  about: `Serves a page on 127.0.0.1 and opens it: waiting requests, offers, the log, budgets, earnings, sources and consents.
It reaches the Vault as the other vault commands do, with your own rights, and needs no keys.`,
  options: {
    port: { value: 'PORT', help: 'port on 127.0.0.1 (default: any free one)' },
    'no-open': { help: 'print the link and start no browser ($BROWSER names another browser)' },
    ...GENESIS_OPTIONS,
    ...VAULT_OPTIONS,
  },
  arguments: 1,
  run: (given) => {
    const vault = vaultName(given.positionals[0]);
    const port = portOf(given);
    const context = ownKubeConfig(given).getCurrentContext();
    const invocation = pinned(withTexts(besideVault(given), { context }));
    const settings = { ...invocation, opensBrowser: !invocation.flag('no-open') };
    return runOwnerConsole(settings, vaultAccess(invocation, vault), port);
  },
});

/** `version` prints the plugin's version. */
import { NEWEST_PROTOCOL } from '@scs/protocol/version';
import { defineCommand, outputOption } from '../shell/command.ts';
import { formatOf } from '../shell/output-format.ts';
import { VERSION } from '../shell/version.ts';

export const version = defineCommand({
  usage: 'kubectl symphony version',
  about: 'Asks no cluster. "masters" shows what the masters run.',
  options: {
    output: outputOption('text or json'),
  },
  run: async (invocation) => {
    const shown = { version: VERSION, newestProtocol: NEWEST_PROTOCOL, node: process.versions.node };
    if (formatOf(invocation, ['text', 'json']) === 'json') invocation.out(JSON.stringify(shown, null, 2));
    else
      invocation.out(
        `kubectl symphony ${shown.version}, for protocol versions 1 to ${shown.newestProtocol}, on Node ${shown.node}`,
      );
  },
});

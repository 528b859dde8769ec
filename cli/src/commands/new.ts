/** `new`: a commented manifest to begin with. */
import { readCatalogue } from '../catalogue-file.ts';
import type { Command } from '../command.ts';
import { UsageError } from '../errors.ts';
import { GENESIS_HELP, genesisOptions } from '../genesis-file.ts';
import { genesisIfAtHand } from '../if-at-hand.ts';
import { KUBE_HELP, kubeOptions } from '../kube.ts';
import { starters, starterTask, type Starter } from '../starter-task.ts';
import { readText } from '../text-file.ts';

const KINDS = Object.keys(starters);
const isKind = (word: string): word is Starter['kind'] => KINDS.includes(word);

export const newTask: Command = {
  words: ['new'],
  summary: 'write a commented Task manifest to begin with',
  help: `kubectl symphony new ${KINDS.join('|')} [NAME] > task.yaml

${Object.entries(starters)
  .map(([kind, { asks }]) => `  ${kind.padEnd(21)} ${asks}`)
  .join('\n')}

The manifest uses attributes of your group's catalogue, and lists the others in a comment.

  --domain DOMAIN       the domain to ask (default: the one with most attributes)
  --catalogue FILE      a later catalogue than the genesis'; YAML or JSON
${GENESIS_HELP}
${KUBE_HELP}`,
  options: { ...kubeOptions, ...genesisOptions, domain: { type: 'string' }, catalogue: { type: 'string' } },
  arguments: 2,
  run: async (invocation) => {
    const { text, out, err } = invocation;
    const [kind = '', name = `my-${kind}`] = invocation.positionals;
    if (!isKind(kind)) throw new UsageError(`What kind of task? Give one of ${KINDS.join(', ')}.`);
    const genesis = await genesisIfAtHand(invocation);
    const file = text('catalogue');
    const catalogue = file ? readCatalogue(await readText(file, 'a semantic catalogue'), file, 'CatalogueInvalid') : genesis?.catalogue;
    const minimum = genesis?.policy.privacy.minimumResultCardinality ?? 20;
    out(starterTask({ kind, name, namespace: text('namespace'), domain: text('domain'), catalogue, minimum, now: invocation.now() }));
    if (!catalogue) err('No cluster gave a catalogue. Replace the words in capitals, or give --genesis FILE or --catalogue FILE.');
  },
};

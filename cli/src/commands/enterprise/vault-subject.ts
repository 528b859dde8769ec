/**
 * The `vault` commands that an enterprise runs for one data subject (rule C4).
 *
 * A subject is the person whom records are about. `vault.call` runs the verb in the Vault's pod,
 * and forwards options such as --usage and --key by itself (vault/verb.ts).
 */
import { buffer } from 'node:stream/consumers';
import { consentKinds } from '@scs/protocol/resources';
import { confirmLoss } from '../../shell/confirm.ts';
import { fileInput, subjectInput } from '../../vault/input.ts';
import { vaultCommand } from '../../vault/verb.ts';

const subject = {
  value: 'SUBJECT',
  help: "the subject's name in the records; it stays out of the API server's audit log",
};

export const vaultSubject = vaultCommand({
  verb: 'subject',
  usage: ['--subject SUBJECT'],
  about: 'Prints records, consents and uses as JSON. The subject sees that you looked.',
  options: { subject },
  run: (invocation, vault) => vault.call([subjectInput(invocation)]),
});

export const vaultConsent = vaultCommand({
  verb: 'consent',
  usage: ['--subject SUBJECT --usage USAGE --state granted|revoked'],
  about: 'A revocation takes effect at once, for tasks under way too.',
  options: {
    subject,
    usage: { value: 'USAGE', help: consentKinds.join(', ') },
    state: { value: 'STATE', help: 'granted or revoked' },
  },
  run: async (invocation, vault) => {
    const who = invocation.required('subject');
    const usage = invocation.required('usage');
    const state = invocation.required('state');
    await vault.call([subjectInput(invocation)]);
    invocation.out(`Recorded: ${who} has ${state} ${usage}.`);
  },
});

export const vaultErase = vaultCommand({
  verb: 'erase',
  usage: ['--subject SUBJECT [--yes]'],
  about: "Asks first, and then removes the subject's records, documents, consents and keys for good.",
  options: { subject, yes: { help: 'do not ask' } },
  run: async (invocation, vault) => {
    const who = subjectInput(invocation);
    const question = `Erase all that Vault ${vault.name} holds about ${invocation.required('subject')}? This can't be undone.`;
    await confirmLoss(invocation, "Erasing can't be undone", question, 'Nothing was erased.');
    await vault.call([who]);
  },
});

export const vaultErasures = vaultCommand({
  verb: 'erasures',
  about: 'Lists the subjects who no longer count, because somebody was erased under a near spelling of their name.',
  run: (_invocation, vault) => vault.call(),
});

export const vaultKey = vaultCommand({
  verb: 'key',
  usage: ['--subject SUBJECT --key HEX [--remove]'],
  about: "The key's holder can then use the Vault's page as this subject.",
  options: { subject, key: { value: 'HEX', help: 'Ed25519 public key' }, remove: { help: 'take it back' } },
  run: async (invocation, vault) => {
    invocation.required('key');
    await vault.call([subjectInput(invocation)]);
    invocation.out(
      `The key ${invocation.flag('remove') ? 'no longer signs' : 'signs'} for ${invocation.required('subject')}.`,
    );
  },
});

export const vaultDocument = vaultCommand({
  verb: 'document',
  usage: [
    '--subject SUBJECT -f FILE',
    '--subject SUBJECT --document ID > FILE',
    '--subject SUBJECT --document ID --remove',
  ],
  about: "Adding prints the document's id. The subject sees it when you read a document.",
  options: {
    subject,
    file: { short: 'f', value: 'FILE', help: 'the document to add (default: standard input)' },
    name: { value: 'NAME', help: "its name (default: the file's)" },
    table: { value: 'TABLE', help: 'the table of the record that it belongs to' },
    record: { value: 'KEY', help: 'key of that record' },
    document: { value: 'ID', help: 'the document to read or remove' },
    remove: { help: 'remove it' },
  },
  run: async (invocation, vault) => {
    const who = subjectInput(invocation);
    if (invocation.flag('remove')) {
      invocation.required('document');
      await vault.call([who]);
      invocation.out('The document was removed.');
    } else if (invocation.text('document') === undefined) await vault.call([who, await fileInput(invocation)]);
    else await vault.call([who], async (output) => invocation.outBytes(await buffer(output)));
  },
});

export const vaultDocuments = vaultCommand({
  verb: 'documents',
  usage: ['--subject SUBJECT'],
  about: 'Prints a line of JSON for each document.',
  options: { subject },
  run: (invocation, vault) => vault.call([subjectInput(invocation)]),
});

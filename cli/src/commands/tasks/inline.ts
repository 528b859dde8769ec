/** `inline` prints a Task manifest with the content of the files that it names. */
import { printYaml } from '@scs/client/core';
import { inlineFiles } from '@scs/client/submit';
import { defineCommand } from '../../shell/command.ts';
import { readManifestFile } from '../../shell/manifest-file.ts';

export const inline = defineCommand({
  usage: 'kubectl symphony inline -f task.yaml | kubectl apply --server-side -f -',
  about: `Prints the manifest with its program or models in place of their paths, because the signer reads no file.
It needs no key and no cluster. The same files give the same manifest, so you can keep it in Git.`,
  options: { file: { short: 'f', value: 'FILE', help: 'manifest of the Task; - reads standard input' } },
  run: async (invocation) => {
    const { yaml, file } = await readManifestFile(invocation);
    invocation.out(printYaml(await inlineFiles(yaml, file)));
  },
});

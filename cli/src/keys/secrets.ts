/** Turns a key folder into Secret manifests. */
import { join } from 'node:path';
import { ignoring, kindWithArticle, readPublicFile, readText, ScsError } from '@scs/client/core';

interface SecretLayout {
  readonly name: string;
  readonly files: readonly string[];
  /** The Secret is omitted if the folder lacks its files. */
  readonly optional?: boolean;
}
/** Which files go into which Secret, by kind of identity. */
const layouts: Readonly<Record<string, (name: string) => readonly SecretLayout[]>> = {
  master: (name) => [{ name: `scs-${name}-keys`, files: ['durable.key', 'gas.key', 'tls.crt', 'tls.key'] }],
  agent: () => [
    { name: 'scs-agent-keys', files: ['agent.key'] },
    { name: 'scs-tls', files: ['tls.crt', 'tls.key'] },
    { name: 'scs-chip', files: ['chip.json'], optional: true },
  ],
};

/** Returns the Secrets that the charts expect of a key folder. Throws ScsError. */
export const secretsOf = async (folder: string, namespace: string): Promise<object[]> => {
  const { kind, name } = await readPublicFile(folder);
  if (kind === 'enterprise')
    throw new ScsError(
      'KeyFolderKind',
      `${folder} has the key that moves the enterprise's money, which belongs in no cluster. Give its agent's folder, which kubectl symphony keygen agent makes.`,
    );
  const layout = layouts[kind]?.(name);
  if (!layout)
    throw new ScsError(
      'KeyFolderKind',
      `${folder} belongs to ${kindWithArticle(kind)}; only masters and agents have Secrets in a cluster.`,
    );
  const secrets = await Promise.all(
    layout.map(async (secret) => ({ ...secret, data: await contents(folder, secret) })),
  );
  return secrets.flatMap(({ name, data }) =>
    data ? [{ apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace }, type: 'Opaque', data }] : [],
  );
};

/**
 * Reads a Secret's files as base64. All files are read before anything is printed, because kubectl
 * would apply a partial Secret.
 */
const contents = (folder: string, { files, optional }: SecretLayout): Promise<Record<string, string> | undefined> => {
  const read = async (file: string): Promise<[string, string]> => {
    const text = await readText(join(folder, file), 'a key file');
    return [file, Buffer.from(text).toString('base64')];
  };
  const data = Promise.all(files.map(read)).then((entries) => Object.fromEntries(entries));
  return optional ? data.catch(ignoring('FileMissing')) : data;
};

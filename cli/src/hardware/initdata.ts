/**
 * Initdata is the document that Kata gives a confidential guest at startup (rule A2). The host puts
 * its digest into HOST_DATA or MRCONFIGID, and the guest rejects any other document (Confidential
 * Containers, "Initdata Specification").
 */
import { hash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { fileReadError, readText, writeOutput } from '@scs/client/core';
import { pemsIn } from '@scs/protocol/attestation';
import type { Invocation } from '../shell/command.ts';
import { checkAnyPolicy, judgePolicy, refusal } from './agent-policy.ts';

/**
 * Matches REGISTRY/NAME[:TAG]@sha256:DIGEST. The guest compares the reference as it is written,
 * after it has filled in a missing registry.
 */
const BY_DIGEST = /^[a-z0-9-]+[.:][a-z0-9.:-]+\/[a-z0-9._/-]+(:[\w.-]+)?@sha256:[0-9a-f]{64}$/;
/** The way to a private registry. Images are pinned by digest, so neither needs to be trusted. */
interface RegistryAccess {
  /** Certificates in PEM. */
  readonly authorities: readonly string[];
  readonly proxy: string | undefined;
}
const PROXY = /^https?:\/\/[\w.[\]:-]+$/;

const accessLines = ({ authorities, proxy }: RegistryAccess): string => {
  if (proxy !== undefined && !PROXY.test(proxy))
    throw refusal(`Write the proxy as http://HOST:PORT, without a password: everybody can read initdata.`);
  return (
    (authorities.length > 0 ? `extra_root_certificates = ${JSON.stringify(authorities)}\n` : '') +
    (proxy === undefined ? '' : `\n[image.image_pull_proxy]\nhttps_proxy = "${proxy}"\n`)
  );
};

/** A peer pod starts no agent without this file. Release 4 did not write it. */
const AGENT_SETTINGS = `"aa.toml" = '''\n'''\n`;

/**
 * Returns the initdata's TOML. Kata's generated policy ignores which image a guest pulls, so the
 * guest's image puller gets an allowlist too. Throws ScsError.
 */
const initdataOf = (policy: string, path: string, images: readonly string[], access: RegistryAccess): string => {
  checkAnyPolicy(policy, path);
  if (policy.includes("'''"))
    throw refusal(`${path} has three apostrophes in a row, which would end its text in TOML.`);
  const unpinned = images.find((image) => !BY_DIGEST.test(image));
  if (unpinned !== undefined) throw refusal(`${unpinned} pins no image. Write it as REGISTRY/NAME@sha256:DIGEST.`);
  // This requires no signature in addition to the digest.
  const docker = Object.fromEntries(images.toSorted().map((image) => [image, [{ type: 'insecureAcceptAnything' }]]));
  return `version = "0.1.0"
algorithm = "sha256"

[data]
"cdh.toml" = '''
[kbc]
name = "offline_fs_kbc"
url = ""

[image]
image_security_policy = '${JSON.stringify({ default: [{ type: 'reject' }], transports: { docker } })}'
${accessLines(access)}'''
"policy.rego" = '''
${policy.trimEnd()}
'''
${AGENT_SETTINGS}`;
};

/** Writes initdata from `--policy` and the options of a private registry. Throws ScsError. */
export const writeInitdata = async (
  file: string,
  images: readonly string[],
  { required, text, err }: Invocation<'policy' | 'registry-ca' | 'registry-proxy'>,
): Promise<void> => {
  const path = required('policy');
  const authority = text('registry-ca');
  const policy = await readText(path, 'a policy in Rego');
  const authorities =
    authority === undefined ? [] : pemsIn((await readText(authority, 'certificates in PEM')).replaceAll('\r', ''));
  if (authority !== undefined && authorities.length === 0) throw refusal(`${authority} holds no certificate in PEM.`);
  const initdata = initdataOf(policy, path, images, { authorities, proxy: text('registry-proxy') });
  for (const warning of judgePolicy(policy, path, images)) err(`Warning: ${warning}`);
  await writeOutput(file, initdata);
};

/**
 * Returns the digest of an initdata file and the images that it allows. Accepts only a file that
 * this module or release 4's generates byte for byte, because any other could allow more images.
 * Throws ScsError.
 */
export const readInitdata = async (
  path: string,
): Promise<{ readonly hostData: string; readonly images: readonly string[] }> => {
  const hostData = await hostDataOf(path);
  const [, pullerConfig = '', , policy] = (await readText(path, 'initdata in TOML')).split("'''\n");
  const images = pullerConfig.split('"').filter((word) => BY_DIGEST.test(word));
  const access = {
    authorities: pemsIn(pullerConfig.replaceAll('\\n', '\n')),
    proxy: /^https_proxy = "(.*)"$/m.exec(pullerConfig)?.[1],
  };
  // Generate the file again from its parts, and compare the digests.
  const regenerated = policy && images.length > 0 ? initdataOf(policy, path, images, access) : undefined;
  if (
    !regenerated ||
    ![regenerated, regenerated.slice(0, -AGENT_SETTINGS.length)].some(
      (text) => hash('sha256', text, 'hex') === hostData,
    )
  )
    throw refusal(`${path} is not as this plugin writes initdata, so the plugin can't tell which images it allows.`);
  return { hostData, images };
};

/** Returns the 32-byte digest of the file's exact bytes, in hex. Throws ScsError. */
export const hostDataOf = async (path: string): Promise<string> => {
  const bytes = await readFile(path).catch((cause: unknown) =>
    Promise.reject(fileReadError(cause, path, 'initdata in TOML')),
  );
  const text = bytes.toString();
  const algorithm = /^\s*algorithm\s*=\s*["'](sha256|sha384|sha512)["']/m.exec(text.split(/^\s*\[/m)[0]!)?.[1];
  if (!algorithm)
    throw refusal(
      `${path} is no initdata: it names no algorithm. Make it with kubectl symphony group attest initdata.`,
    );
  checkAnyPolicy(text, path);
  return hash(algorithm, bytes, 'hex').slice(0, 64);
};

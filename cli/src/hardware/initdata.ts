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
/**
 * The certificate authorities and the proxy by which a guest reaches a private registry. Neither
 * needs to be trusted, because images are pinned by digest.
 */
interface RegistryAccess {
  /** Certificates in PEM. */
  readonly authorities: readonly string[];
  readonly proxy: string | undefined;
}
const PROXY = /^https?:\/\/[\w.[\]:-]+$/;

const accessLines = ({ authorities, proxy }: RegistryAccess): string => {
  if (proxy !== undefined && !PROXY.test(proxy))
    throw refusal(`Write the proxy as http://HOST:PORT, without a password: everybody can read initdata.`);
  let lines = '';
  if (authorities.length > 0) lines += `extra_root_certificates = ${JSON.stringify(authorities)}\n`;
  if (proxy !== undefined) lines += `\n[image.image_pull_proxy]\nhttps_proxy = "${proxy}"\n`;
  return lines;
};

/** An empty aa.toml. A peer pod, whose guest is a separate VM in a cloud, starts no agent without this file. */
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
  // `insecureAcceptAnything` only means that an image needs no signature beside its digest.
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

const readAuthorities = async (file: string): Promise<readonly string[]> => {
  const text = await readText(file, 'certificates in PEM');
  const authorities = pemsIn(text.replaceAll('\r', ''));
  if (authorities.length === 0) throw refusal(`${file} holds no certificate in PEM.`);
  return authorities;
};

/** Writes initdata from `--policy` and the options of a private registry. Throws ScsError. */
export const writeInitdata = async (
  file: string,
  images: readonly string[],
  { required, text, texts, err }: Invocation<'policy' | 'open-request' | 'registry-ca' | 'registry-proxy'>,
): Promise<void> => {
  const path = required('policy');
  const authorityFile = text('registry-ca');
  const policy = await readText(path, 'a policy in Rego');
  const authorities = authorityFile === undefined ? [] : await readAuthorities(authorityFile);
  const initdata = initdataOf(policy, path, images, { authorities, proxy: text('registry-proxy') });
  for (const warning of judgePolicy(policy, path, images, texts('open-request'))) err(`Warning: ${warning}`);
  await writeOutput(file, initdata);
};

/** Recovers the arguments of `initdataOf` from its TOML. The parse is loose, and proves nothing. */
const partsOf = (toml: string): { policy: string | undefined; images: string[]; access: RegistryAccess } => {
  // Splitting at the triple quotes gives the header, cdh.toml, the next key, and policy.rego.
  const [, pullerConfig = '', , policy] = toml.split("'''\n");
  const images = pullerConfig.split('"').filter((word) => BY_DIGEST.test(word));
  const access = {
    authorities: pemsIn(pullerConfig.replaceAll('\\n', '\n')),
    proxy: /^https_proxy = "(.*)"$/m.exec(pullerConfig)?.[1],
  };
  return { policy, images, access };
};

/**
 * Returns the digest of an initdata file and the images that it allows. Accepts only a file that this module generates
 * byte for byte, because any other could allow more images. The file may lack aa.toml, as the saved initdata of
 * release 4 does. Throws ScsError.
 */
export const readInitdata = async (
  path: string,
): Promise<{ readonly hostData: string; readonly images: readonly string[] }> => {
  const hostData = await hostDataOf(path);
  const { policy, images, access } = partsOf(await readText(path, 'initdata in TOML'));
  if (policy && images.length > 0) {
    // Generate the file again from its parts, and compare the digests.
    const regenerated = initdataOf(policy, path, images, access);
    const asOfRelease4 = regenerated.slice(0, -AGENT_SETTINGS.length);
    const digests = [regenerated, asOfRelease4].map((text) => hash('sha256', text, 'hex'));
    if (digests.includes(hostData)) return { hostData, images };
  }
  throw refusal(`${path} is not as this plugin writes initdata, so the plugin can't tell which images it allows.`);
};

const TOML_TABLE_START = /^\s*\[/m;
const ALGORITHM_SETTING = /^\s*algorithm\s*=\s*["'](sha256|sha384|sha512)["']/m;
/** HOST_DATA has 32 bytes, so a longer digest is cut. */
const HOST_DATA_DIGITS = 64;

/** Returns the 32-byte digest of the file's exact bytes, in hex. Throws ScsError. */
export const hostDataIn = (bytes: Buffer, path: string): string => {
  const text = bytes.toString();
  const topLevel = text.split(TOML_TABLE_START)[0]!;
  const algorithm = ALGORITHM_SETTING.exec(topLevel)?.[1];
  if (!algorithm)
    throw refusal(
      `${path} is no initdata: it names no algorithm. Make it with kubectl symphony group attest initdata.`,
    );
  checkAnyPolicy(text, path);
  return hash(algorithm, bytes, 'hex').slice(0, HOST_DATA_DIGITS);
};

/** The same for a file on disk. */
export const hostDataOf = async (path: string): Promise<string> => {
  const bytes = await readFile(path).catch((cause: unknown) =>
    Promise.reject(fileReadError(cause, path, 'initdata in TOML')),
  );
  return hostDataIn(bytes, path);
};

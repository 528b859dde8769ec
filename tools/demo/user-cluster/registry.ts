/**
 * Puts the demo's images into the user's registry, with the user's login. They all go into one repository, so a
 * registry that makes none by itself needs only one.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { link } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { ensureCrane } from '../../cluster/tools/tools.ts';
import { packImage, type UnpackedImage } from '../../images/oci/build-image.ts';
import { archiveEntries, compressImage, type Image } from '../../images/oci/oci.ts';
import { checkInterrupt } from '../../scripts/host/interrupt.ts';
import { cacheFolder } from '../../scripts/host/paths.ts';
import { tryRun, type RunResult } from '../../scripts/host/run.ts';
import { MADE_BY_DEMO } from '../ownership.ts';

/** The images of one run of the demo. Their tags are `NAME-ID`. */
export interface Upload {
  readonly repository: string;
  /** Each run has its own tags, or a node would go on with an earlier run's image. */
  readonly id: string;
}

export const repositoryIn = (registry: string): string => `${registry.replace(/\/$/, '')}/scs-demo`;
export const newUpload = (registry: string): Upload => ({
  repository: repositoryIn(registry),
  id: randomBytes(4).toString('hex'),
});
export const refIn = ({ repository, id }: Upload, name: string): string => `${repository}:${name}-${id}`;

const hostOf = (repository: string): string => repository.split('/')[0]!;
const crane = async (...args: readonly string[]): Promise<RunResult> => tryRun(await ensureCrane(), args);
/** crane logs its progress before its error. */
const errorOf = ({ stderr }: RunResult): string => stderr.slice(Math.max(0, stderr.indexOf('Error: '))).trim();

interface Login {
  readonly Username: string;
  readonly Secret: string;
}
const storedLogin = async (repository: string): Promise<Login | undefined> => {
  const found = await crane('auth', 'get', hostOf(repository));
  return found.code === 0 ? (JSON.parse(found.stdout) as Login) : undefined;
};

/** Google's credential helpers and GitHub's CLI give a token that opens the whole account. */
const isOfAccount = ({ Username, Secret }: Login): boolean =>
  /^(oauth2accesstoken|_\w*token)$/.test(Username) || /^(ya29\.|gh[ou]_)/.test(Secret);

/**
 * Returns the user's login as a pull Secret holds it: for this registry alone, and without a credential helper. Throws
 * if it reaches beyond the registry.
 */
export const loginFor = async (repository: string): Promise<string | undefined> => {
  const host = hostOf(repository);
  const login = await storedLogin(repository);
  if (!login) return undefined;
  if (isOfAccount(login))
    throw new Error(
      `Your login for ${host} is a token of your whole account, so the demo does not copy it into the cluster. Give the nodes the right to pull from ${repository}, or log in with a token for this repository alone.`,
    );
  // Azure's registry gives such a token, and takes it as the password of this user.
  const username = login.Username === '<token>' ? '00000000-0000-0000-0000-000000000000' : login.Username;
  return JSON.stringify({ auths: { [host]: { username, password: login.Secret } } });
};

/** crane reads Podman's logins only if Docker has no such file. */
const dockerConfig = (): string | undefined =>
  [join(homedir(), '.docker'), process.env['DOCKER_CONFIG']]
    .flatMap((folder) => (folder ? join(folder, 'config.json') : []))
    .find(existsSync);

const loginAdvice = async (repository: string): Promise<string> => {
  const config = dockerConfig();
  const ways = config
    ? `${config} hides any login of Podman. Log in with docker login`
    : 'Log in with docker login, podman login';
  return `${ways}, or:\n  ${await ensureCrane()} auth login ${hostOf(repository)} -u USER --password-stdin`;
};

const HELPER_FAILED = /error getting credentials/;
const UNREACHABLE = /dial tcp|i\/o timeout|\btls:|x509:/;
const REFUSED = /UNAUTHORIZED|DENIED|\b40[13] [A-Z]/;
const NO_REPOSITORY = /NAME_UNKNOWN|NOT_FOUND|\b404 [A-Z]/;
/** Without a dot or a port in its first part, crane and the nodes would take an image from Docker Hub. */
const REGISTRY = /^(localhost|[^/]*[.:][^/]+)(\/[a-z\d][a-z\d._-]*)*\/?$/;

/** Says why the registry is of no use, as far as reading tells. */
export const registryProblem = async (registry: string): Promise<string | undefined> => {
  if (!REGISTRY.test(registry))
    return `REGISTRY is ${registry}. Give a host and a path in lower case, such as registry.example/team or docker.io/you.`;
  const repository = repositoryIn(registry);
  const listed = await crane('ls', repository);
  if (listed.code === 0 || NO_REPOSITORY.test(listed.stderr)) return undefined;
  const [host, error] = [hostOf(repository), errorOf(listed)];
  if (HELPER_FAILED.test(error)) return `Your credential helper gives no login for ${host}. ${error}`;
  if (!REFUSED.test(error))
    return `${UNREACHABLE.test(error) ? `This machine can't reach ${host}` : `${repository} can't be listed`}. ${error}`;
  if (!(await storedLogin(repository)))
    return `${host} wants a login, and crane finds none. ${await loginAdvice(repository)}`;
  // Some registries refuse a good login too, as long as the repository does not exist. They still give it a token.
  if ((await crane('auth', 'token', repository)).code === 0) return undefined;
  return `${host} refuses your login, which may have expired. ${error}\n${await loginAdvice(repository)}`;
};

/** Writes an OCI layout, whose blobs are links to those in the cache. */
const writeLayout = async (image: Image, folder: string): Promise<void> => {
  for (const entry of archiveEntries([image])) {
    const path = join(folder, entry.path);
    mkdirSync(dirname(path), { recursive: true });
    if ('file' in entry) await link(entry.file, path);
    if ('bytes' in entry) writeFileSync(path, entry.bytes);
  }
};

const pushImage = async (upload: Upload, { ref, config, ...rest }: UnpackedImage): Promise<void> => {
  const name = /([^/]+):[^:]+$/.exec(ref)![1]!;
  // A registry deletes by digest. This label keeps two demos from sharing one.
  const labels = Object.fromEntries(Object.keys(MADE_BY_DEMO).map((label) => [label, upload.id]));
  const image = await compressImage(await packImage({ ...rest, ref, config: { ...config, labels } }));
  using layout = mkdtempDisposableSync(join(cacheFolder(), 'images', 'push-'));
  await writeLayout(image, layout.path);
  const pushed = await crane('push', layout.path, refIn(upload, name));
  if (pushed.code === 0) return;
  const advice = REFUSED.test(pushed.stderr)
    ? `Your login must be allowed to push there. ${await loginAdvice(upload.repository)}`
    : NO_REPOSITORY.test(pushed.stderr)
      ? 'If your registry makes no repository by itself, make that one.'
      : '';
  throw new Error(`The push to ${upload.repository} failed. ${errorOf(pushed)}\n${advice}`.trim());
};

/** Pushes in turn, so that a layer that several images share is sent once. */
export const push = async (upload: Upload, images: readonly UnpackedImage[]): Promise<void> => {
  for (const image of images) await pushImage(upload, image);
};

/** Returns the registry's refusal, if the image may be left. */
const deleteImage = async (repository: string, tag: string): Promise<string | undefined> => {
  const digest = await crane('digest', `${repository}:${tag}`);
  // Google's registry deletes an image only after its tags. Others can't delete a tag, so this may fail.
  await crane('delete', `${repository}:${tag}`);
  const deleted = digest.code === 0 ? await crane('delete', `${repository}@${digest.stdout.trim()}`) : digest;
  return deleted.code === 0 || deleted.stderr.includes('MANIFEST_UNKNOWN') ? undefined : errorOf(deleted);
};

const deleteImages = async ({ repository, id }: Upload): Promise<string | undefined> => {
  const listed = await crane('ls', repository);
  if (listed.code !== 0) return NO_REPOSITORY.test(listed.stderr) ? undefined : errorOf(listed);
  const refusals: (string | undefined)[] = [];
  for (const tag of listed.stdout.split('\n'))
    if (tag.endsWith(`-${id}`)) refusals.push(await deleteImage(repository, tag));
  return refusals.find((refusal) => refusal !== undefined);
};

/** Deletes the run's images. Any failure gives only a notice, because it must not keep the demo in the cluster. */
export const deleteUpload = async (upload: Upload): Promise<string | undefined> => {
  const failure = await deleteImages(upload).catch((error: unknown) => {
    checkInterrupt();
    return String(error);
  });
  if (failure === undefined) return undefined;
  return `Tags that end in -${upload.id} may be left in ${upload.repository}. Delete them with your registry's own tools. ${failure}`;
};

/**
 * Puts the demo's images into the user's registry, with the user's login. They all go into one repository, so a
 * registry that makes none by itself needs only one.
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { link } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ensureCrane } from '../../cluster/tools/tools.ts';
import { packImage, type UnpackedImage } from '../../images/oci/build-image.ts';
import { archiveEntries, compressImage, type Image } from '../../images/oci/oci.ts';
import { cacheFolder } from '../../scripts/host/paths.ts';
import { run, tryRun, type RunResult } from '../../scripts/host/run.ts';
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

/** Returns the user's login as a pull Secret holds it: for this registry alone, and without a credential helper. */
export const loginFor = async (repository: string): Promise<string | undefined> => {
  const host = hostOf(repository);
  const found = await crane('auth', 'get', host);
  if (found.code !== 0) return undefined;
  const { Username, Secret } = JSON.parse(found.stdout) as { Username: string; Secret: string };
  // Azure's registry gives such a token, and takes it as the password of this user.
  const username = Username === '<token>' ? '00000000-0000-0000-0000-000000000000' : Username;
  return JSON.stringify({ auths: { [host]: { username, password: Secret } } });
};

const loginAdvice = async (repository: string): Promise<string> =>
  `Log in with docker login, podman login, or:\n  ${await ensureCrane()} auth login ${hostOf(repository)} -u USER --password-stdin`;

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
  if (!REFUSED.test(listed.stderr)) return `This machine can't reach ${hostOf(repository)}. ${errorOf(listed)}`;
  // Some registries refuse a good login too, as long as the repository does not exist.
  if (await loginFor(repository)) return undefined;
  return `${hostOf(repository)} wants a login, and you have none. ${await loginAdvice(repository)}`;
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
    : 'If your registry makes no repository by itself, make that one.';
  throw new Error(`The push to ${upload.repository} failed. ${errorOf(pushed)}\n${advice}`);
};

/** Pushes in turn, so that a layer that several images share is sent once. */
export const push = async (upload: Upload, images: readonly UnpackedImage[]): Promise<void> => {
  for (const image of images) await pushImage(upload, image);
};

/** Deletes the run's images. Returns a notice if some may be left, as in a registry that deletes nothing. */
export const deleteUpload = async ({ repository, id }: Upload): Promise<string | undefined> => {
  const notice = (refusal: RunResult): string =>
    `Tags that end in -${id} may be left in ${repository}. Delete them with your registry's own tools. ${errorOf(refusal)}`;
  const listed = await crane('ls', repository);
  if (listed.code !== 0) return NO_REPOSITORY.test(listed.stderr) ? undefined : notice(listed);
  for (const tag of listed.stdout.split('\n').filter((one) => one.endsWith(`-${id}`))) {
    const digest = (await run(await ensureCrane(), ['digest', `${repository}:${tag}`])).trim();
    // Google's registry deletes an image only after its tags. Others can't delete a tag, so this may fail.
    await crane('delete', `${repository}:${tag}`);
    const deleted = await crane('delete', `${repository}@${digest}`);
    if (deleted.code !== 0 && !deleted.stderr.includes('MANIFEST_UNKNOWN')) return notice(deleted);
  }
  return undefined;
};

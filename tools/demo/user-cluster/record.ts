/** The cluster itself records where the demo's images are, so that the removal needs no file of this machine. */
import type { Kubectl } from '../../cluster/kubectl.ts';
import { BY_DEMO } from '../ownership.ts';
import { namespaceObject, SYSTEM } from '../system.ts';
import type { Upload } from './registry.ts';

const ANNOTATION = 'scp.symphony.foundation/demo-images';

/** Makes the masters' namespace. `kubectl apply` would drop an annotation that an earlier apply had set. */
export const recordUpload = async (kubectl: Kubectl, upload: Upload): Promise<void> => {
  await kubectl.apply(namespaceObject(SYSTEM));
  await kubectl('annotate', 'namespace', SYSTEM, `${ANNOTATION}=${JSON.stringify(upload)}`);
};

export const recordedUpload = async (kubectl: Kubectl): Promise<Upload | undefined> => {
  const field = `-o=jsonpath={.items[*].metadata.annotations.${ANNOTATION.replaceAll('.', '\\.')}}`;
  const text = await kubectl('get', 'namespaces', '-l', `${BY_DEMO},kubernetes.io/metadata.name=${SYSTEM}`, field);
  return text === '' ? undefined : (JSON.parse(text) as Upload);
};

/** The commands of `attest` help to add confidential machines to a group (rules A2, A5). */
import { UsageError } from '@scs/client/core';
import { defineCommand, type Options } from '../../shell/command.ts';
import { KUBE_OPTIONS } from '../../shell/options.ts';

export const INITDATA_OPTIONS = {
  'registry-ca': { value: 'FILE', help: 'the authorities of a private registry, in PEM' },
  'registry-proxy': { value: 'URL', help: 'a proxy through which guests pull' },
  'open-request': { value: 'NAME', help: 'let the policy allow the host this further request; repeatable' },
} satisfies Options;

export const attestPrepare = defineCommand({
  usage: 'kubectl symphony group attest prepare FOLDER --registry PREFIX --oci-version 1.3.0 --out policy',
  about: `FOLDER is a release, such as dist. Writes the pod, the settings and the rules from which genpolicy makes one policy
for slices, aggregators, joiners and readers, and prints the command to run. It uses no network.`,
  options: {
    registry: { value: 'PREFIX', help: 'where guests pull the images, such as registry.example/scs' },
    image: { value: 'IMAGE', help: 'in place of FOLDER and --registry: an image by digest; repeatable' },
    'oci-version': {
      value: 'X.Y.Z',
      help: 'the ociVersion that "ctr oci spec" prints on your nodes: 1.3.0 with containerd 2.2',
    },
    kata: {
      value: 'FOLDER',
      default: '/opt/kata/share/defaults/kata-containers',
      help: 'holds rules.rego and genpolicy-settings.json of Kata 4.1.0 or later\n(default /opt/kata/share/defaults/kata-containers)',
    },
    out: { value: 'FOLDER', help: 'where to write' },
  },
  arguments: 1,
  run: async ({ positionals: [release], required, texts, out }) => {
    const folder = required('out');
    const ociVersion = required('oci-version');
    if ((release === undefined) === (texts('image').length === 0))
      throw new UsageError("Give a release's FOLDER, such as dist, or each image by --image.");
    if (!/^\d+\.\d+\.\d+(-[\w.+-]+)?$/.test(ociVersion)) throw new UsageError('--oci-version is written as 1.3.0.');
    const { enclaveImages, referencesOf } = await import('../../source/images.ts');
    const { GENPOLICY, writeGenpolicyInput } = await import('../../hardware/genpolicy-input.ts');
    const images = release ? referencesOf(await enclaveImages(release), required('registry')) : texts('image');
    await writeGenpolicyInput(folder, required('kata'), ociVersion, images);
    out(`Now run in ${folder}:\n  ${GENPOLICY}`);
  },
});

const gibOf = (memory: string): number => {
  if (!/^[1-9]\d{0,2}$/.test(memory)) throw new UsageError('--memory is a whole number of GiB, such as 6.');
  return Number(memory);
};

export const attestPod = defineCommand({
  usage:
    'kubectl symphony group attest pod --initdata initdata.toml --runtime-class kata-qemu-snp | kubectl create -f -',
  about: `The pod scs-check is the one that group attest check --node starts, and it stays until you delete it. It needs no
group, and serves its guest's evidence on port 8080 under /evidence.`,
  options: {
    initdata: { value: 'FILE', help: 'from group measure or group attest initdata' },
    'runtime-class': { value: 'NAME', help: "Kata's class for your confidential nodes" },
    memory: {
      value: 'GIB',
      default: '3',
      help: "the guest's memory: 3, or a multiple for the largest Vaults and joins (default 3)",
    },
  },
  run: async ({ required, out }) => {
    const memoryGib = gibOf(required('memory'));
    const { checkPodYaml } = await import('../../node-check/check-pod.ts');
    out(await checkPodYaml(required('initdata'), required('runtime-class'), memoryGib));
  },
});

export const attestInitdata = defineCommand({
  usage: 'kubectl symphony group attest initdata --policy policy.rego --image IMAGE ... --out initdata.toml',
  about: `Writes the document whose digest every enclave attests. The genesis (policy.enclave.initdata) and the enterprise's
chart (hardware.initdata) take the same file.`,
  options: {
    policy: { value: 'FILE', help: "policy of Kata's agent, from genpolicy --raw-out" },
    image: { value: 'IMAGE', help: 'an image that guests may pull, by digest and as the chart names it; repeatable' },
    ...INITDATA_OPTIONS,
    out: { value: 'FILE', help: 'where to write' },
  },
  run: async (invocation) => {
    const { required, texts, out } = invocation;
    const file = required('out');
    const images = texts('image');
    if (images.length === 0) throw new UsageError('--image is required, once for each image that runs in an enclave.');
    const { hostDataOf, writeInitdata } = await import('../../hardware/initdata.ts');
    await writeInitdata(file, images, invocation);
    out(`host data    ${await hostDataOf(file)}`);
  },
});

const NODE_OPTIONS = ['runtime-class', 'vault', 'memory', 'collateral-mirror', 'out'] as const;

export const attestCheck = defineCommand({
  usage: `kubectl symphony group attest check --node NAME -n NAMESPACE
kubectl symphony group attest check --node NAME --initdata initdata.toml --runtime-class kata-qemu-snp
kubectl symphony group attest check FILE [--collateral FOLDER] [--genesis FILE] [--at TIME]`,
  about: `With --node, starts a slice's pod there, fetches the collateral for its report, and deletes the pod. In an enterprise's
namespace, the pod has the installed settings. The command writes one file for a bug report, and says what it reveals.

FILE is such a file, or a report or a quote: as bytes, or as the JSON of a Kata guest's attestation agent. For a FILE
the command fetches no collateral, and prints how to.

Both forms print the values that a genesis needs, and the result of each of the masters' checks. They judge by the
group's policy in force, or else by the default policy of a new group.`,
  options: {
    node: { value: 'NAME', help: 'the node to check' },
    initdata: { value: 'FILE', help: 'from group measure or group attest initdata (default: the installed one)' },
    'runtime-class': { value: 'NAME', help: "Kata's class for your confidential nodes (default: the installed one)" },
    vault: { value: 'NAME', help: 'the Vault that the guest must reach (default: the first that is ready)' },
    memory: { value: 'GIB', help: "the guest's memory, a multiple of 3 (default: that of the Vault's slices, or 3)" },
    collateral: {
      value: 'FOLDER',
      help: 'certificates, TCB info and revocation lists, under any names\n(default: the folder of FILE, or ./collateral)',
    },
    'collateral-mirror': { value: 'URL', help: "a server to fetch from, in place of AMD's and Intel's" },
    'no-fetch': { help: 'use only the collateral that the folder has' },
    out: { value: 'FILE', help: 'where to write the file for a bug report (default: scs-check-NAME.json)' },
    genesis: {
      value: 'FILE',
      help: "the group to check against (default with --node: the installed or remembered one).\nWithout a group you must trust the folder's roots.",
    },
    at: { value: 'TIME', help: 'judge dates as of this time (default: now)' },
    ...KUBE_OPTIONS,
    namespace: { ...KUBE_OPTIONS.namespace, help: "namespace of the pod (default: the context's)" },
  },
  arguments: 1,
  run: async (invocation) => {
    const [file] = invocation.positionals;
    const node = invocation.text('node');
    if ((file === undefined) === (node === undefined))
      throw new UsageError(
        "Give either --node NAME or a report's FILE. See kubectl symphony group attest check --help.",
      );
    const misplaced = NODE_OPTIONS.find((name) => invocation.text(name) !== undefined);
    if (file !== undefined && misplaced) throw new UsageError(`--${misplaced} goes only with --node.`);
    if (file !== undefined) return (await import('../../node-check/check.ts')).checkFile(file, invocation);

    const mirror = invocation.text('collateral-mirror');
    if (mirror !== undefined && !(URL.canParse(mirror) && /^https?:\/\//.test(mirror)))
      throw new UsageError('--collateral-mirror is written as https://HOST.');
    const memory = invocation.text('memory');
    const memoryGib = memory === undefined ? undefined : gibOf(memory);
    const { checkNode } = await import('../../node-check/check-node.ts');
    await checkNode(invocation, invocation.required('node'), memoryGib);
  },
});

/**
 * `node tools/scripts/host/needs.mjs NEED...` says which of these the machine lacks, and then exits with
 * 1. Each make target runs it before npm installs anything, so old versions of Node must parse it.
 */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { fileURLToPath } from 'node:url';

/** Returns the program's output, or undefined if it is missing or fails. */
const outputOf = (program, ...args) => {
  const { status, stdout } = spawnSync(program, args, { encoding: 'utf8', timeout: 30_000 });
  return status === 0 ? stdout.trim() : undefined;
};

const isAtLeast = (version, major, minor) => {
  const parts = version.split('.').map(Number);
  return parts[0] > major || (parts[0] === major && parts[1] >= minor);
};

const node = () => {
  const version = process.versions.node;
  if (!isAtLeast(version, 26, 0)) return `Node is at version ${version}. Install Node 26 or later, with npm.`;
};

const python = () => {
  const probe = 'import sys, importlib.util as u; print("%d.%d" % sys.version_info[:2], bool(u.find_spec("pip")))';
  const [version, hasPip] = (outputOf('python3', '-c', probe) || '').split(' ');
  const remedy = "Install Python 3.14 with pip, as with pyenv install 3.14 or Homebrew's python@3.14.";
  if (!version) return `There is no working python3 on the PATH. ${remedy}`;
  if (!isAtLeast(version, 3, 14)) return `python3 is at version ${version}. ${remedy}`;
  if (hasPip !== 'True') return `python3 has no pip. ${remedy}`;
};

const git = () => {
  if (outputOf('git', '--version') === undefined) return 'There is no working git on the PATH. Install git.';
};

const linuxX64 = () => {
  if (process.platform === 'linux' && process.arch === 'x64') return undefined;
  return (
    `The cluster's programs and the images need Linux on x86-64, and this is ${process.platform} on ${process.arch}. ` +
    'Use such a machine or virtual machine. make plugin and make quick work here.'
  );
};

/** Root in an unprivileged container fails here too. The write stays inside the new namespace. */
const namespaces = () => {
  const trial = 'echo 1 > /proc/sys/net/ipv4/ip_forward';
  if (outputOf('unshare', '--net', '--mount', 'sh', '-c', trial) === undefined)
    return "this user can't set up network and mount namespaces, which takes root with all capabilities";
};

const canWrite = (path) => {
  try {
    fs.accessSync(path, fs.constants.W_OK);
    return true;
  } catch {
    return false;
  }
};

/** The first path is that of cgroup v2, and the second that of v1. */
const cgroups = () => {
  if (!['/sys/fs/cgroup/cgroup.procs', '/sys/fs/cgroup/memory/cgroup.procs'].some(canWrite))
    return '/sys/fs/cgroup is read-only';
};

/** The kubelet exits on a line without six fields. Docker Desktop on WSL2 makes one. */
const mounts = () => {
  const lines = fs.existsSync('/proc/mounts') ? fs.readFileSync('/proc/mounts', 'utf8').trim().split('\n') : [];
  const malformed = lines.map((line) => line.trim().split(/ +/)).find((fields) => fields.length > 6);
  if (malformed !== undefined) return `the kubelet can't read the line of ${malformed[1]} in /proc/mounts`;
};

const searchPath = () => [...(process.env.PATH || '').split(':'), '/usr/sbin', '/sbin'];
const isIn = (folders, program) => folders.some((folder) => fs.existsSync(`${folder}/${program}`));

export const CNI_FOLDERS = ['/usr/lib/cni', '/opt/cni/bin', '/usr/libexec/cni'];

/** Lists the Debian packages whose programs containers need and this machine lacks. */
export const missingPackages = () => {
  const has = (program) => isIn(searchPath(), program);
  const isInstalled = {
    containerd: has('containerd') && has('ctr'),
    runc: has('runc'),
    nftables: has('nft'),
    iproute2: has('ip'),
    'containernetworking-plugins': isIn(CNI_FOLDERS, 'ptp'),
  };
  return Object.keys(isInstalled).filter((name) => !isInstalled[name]);
};

const containerPrograms = () => {
  const missing = missingPackages();
  if (missing.length > 0 && !isIn(searchPath(), 'apt-get')) return `the machine lacks ${missing.join(', ')}`;
};

const containers = () => {
  if (process.env.SCS_PODS === 'processes') return 'This needs containers, and SCS_PODS is processes.';
  const obstacle = namespaces() || cgroups() || mounts() || containerPrograms();
  if (obstacle) return `Containers don't work here: ${obstacle}.`;
};

/** Checks the user's choice of how the embedded cluster runs pods. */
const pods = () => {
  const choice = process.env.SCS_PODS;
  if (!choice || choice === 'processes') return undefined;
  if (choice !== 'containers') return `SCS_PODS is ${choice}. Set it to containers or processes, or unset it.`;
  const reason = containers();
  if (reason) return `${reason} Unset SCS_PODS, and pods run as processes.`;
};

/** Says how a new embedded cluster runs its pods. Throws if SCS_PODS asks for the impossible. */
export const podRuntime = () => {
  const refusal = pods();
  if (refusal) throw new Error(refusal);
  return containers() === undefined ? 'containers' : 'processes';
};

/** Only a cluster of kind gets the demo's images without a registry. */
const kindCluster = (context) => {
  if (!context.startsWith('kind-'))
    return (
      `The nodes of ${context} must pull the demo's images from a registry. ` +
      'Add one that you may push to, as in REGISTRY=registry.example/team.'
    );
  if (outputOf('kind', 'version') === undefined)
    return 'There is no kind on the PATH. Install kind, or give a REGISTRY.';
  const clusters = outputOf('kind', 'get', 'clusters');
  if (clusters === undefined) return '`kind get clusters` fails. Start Docker or Podman, and let this user reach it.';
  const name = context.slice('kind-'.length);
  if (!clusters.split('\n').includes(name))
    return `kind has no cluster named ${name}. Create it: kind create cluster --name ${name}`;
};

const CHECKS = {
  node,
  python,
  git,
  'linux-x64': linuxX64,
  containers,
  pods,
};

/** Returns why the machine doesn't meet `need`, and the way that works. */
export const unmet = (need) => {
  if (need.startsWith('context=')) return kindCluster(need.slice('context='.length));
  if (!(need in CHECKS)) throw new Error(`There is no need ${need}. There are ${Object.keys(CHECKS).join(', ')}.`);
  return CHECKS[need]();
};

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const reasons = ['node', ...process.argv.slice(2)].map(unmet).filter(Boolean);
  for (const reason of reasons) console.error(reason);
  if (reasons.length > 0) process.exitCode = 1;
}

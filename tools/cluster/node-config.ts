import { basename } from 'node:path';
import { stringify } from 'yaml';
import { clusterDomain, dnsAddress, flags, nodeAddress, podRange, type Rate } from './components.ts';
import { runsOldest } from './tools/version.ts';

/** Pure functions that build the configuration of the node's programs. */

export type NodeIdentity = { name: string; address: string; podRange: string; firstPod: string };
export const firstNode: NodeIdentity = { name: 'scs-node', address: nodeAddress, podRange, firstPod: '10.244.1.1' };
/**
 * The second node takes the upper half of the pods' addresses, and needs its own network namespace.
 */
export const secondNode: NodeIdentity = {
  name: 'scs-node-2',
  address: '10.244.128.1',
  podRange: '10.244.128.0/17',
  firstPod: '10.244.129.1',
};

/**
 * Kubelets that share a control group remove each other's pods, so each folder has its own. The
 * default cluster, whose folder is named `cluster`, takes the root.
 */
export const cgroupOf = (folder: string): string => (basename(folder) === 'cluster' ? '/' : `/scs-${basename(folder)}`);

export const pauseImage = 'scs.local/pause:1';
const networkName = 'scs-pods';

export type NodePaths = {
  node: NodeIdentity;
  /** The node's folder. The first node shares the cluster's. */
  folder: string;
  pki: string;
  /** Folder with the network plugins `ptp`, `host-local` and `loopback`. */
  plugins: string;
  snapshotter: 'overlayfs' | 'native';
};

export const containerdSocket = (folder: string): string => `${folder}/containerd/containerd.sock`;

/**
 * Gives containerd its own root, state, socket and plugin folders, so that nothing else on the
 * machine is touched. containerd 1.6 to 2.x read format 2.
 */
export const containerdConfig = ({ folder, plugins, snapshotter }: NodePaths): string => `version = 2
root = "${folder}/containerd/root"
state = "${folder}/containerd/state"
oom_score = 0
[grpc]
  address = "${containerdSocket(folder)}"
[plugins."io.containerd.internal.v1.opt"]
  path = "${folder}/containerd/opt"
# containerd 2 would take over the one socket for NRI plugins that a machine has.
[plugins."io.containerd.nri.v1.nri"]
  disable = true
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "${pauseImage}"
  # Without CAP_SYS_RESOURCE (root in a sandbox) nobody may lower an OOM score.
  restrict_oom_score_adj = true
  netns_mounts_under_state_dir = true
  [plugins."io.containerd.grpc.v1.cri".containerd]
    snapshotter = "${snapshotter}"
    default_runtime_name = "runc"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
      runtime_type = "io.containerd.runc.v2"
      [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
        SystemdCgroup = false
        Root = "${folder}/containerd/runc"
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "${plugins}"
    conf_dir = "${folder}/cni/conf"
`;

/**
 * Each pod has its own veth pair and all traffic is routed. Services therefore work without bridge
 * netfilter, and nftables rules in the forward hook can cut any traffic between pods.
 */
export const networkConfig = ({ folder, node }: NodePaths): string =>
  JSON.stringify({
    cniVersion: '0.4.0',
    name: networkName,
    plugins: [
      {
        type: 'ptp',
        ipMasq: false,
        ipam: {
          type: 'host-local',
          dataDir: `${folder}/cni/addresses`,
          ranges: [[{ subnet: node.podRange, rangeStart: node.firstPod, gateway: node.address }]],
          routes: [{ dst: '0.0.0.0/0' }],
        },
      },
    ],
  });

export const kubeletConfig = ({ folder, pki, node }: NodePaths, resolvConf: string): string =>
  stringify({
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    address: node.address,
    port: 10250,
    healthzBindAddress: '127.0.0.1',
    authentication: {
      anonymous: { enabled: false },
      webhook: { enabled: true },
      x509: { clientCAFile: `${pki}/ca.crt` },
    },
    authorization: { mode: 'Webhook' },
    tlsCertFile: `${pki}/${node.name}.crt`,
    tlsPrivateKeyFile: `${pki}/${node.name}.key`,
    containerRuntimeEndpoint: `unix://${containerdSocket(folder)}`,
    clusterDNS: [dnsAddress],
    clusterDomain,
    resolvConf,
    cgroupDriver: 'cgroupfs',
    cgroupRoot: cgroupOf(folder),
    failCgroupV1: false,
    failSwapOn: false,
    enforceNodeAllocatable: [],
    oomScoreAdj: 0,
    makeIPTablesUtilChains: false,
    podLogsDir: `${folder}/pod-logs`,
    volumePluginDir: `${folder}/kubelet/volume-plugins`,
    // Images are imported, never pulled: one that is collected does not come back.
    imageGCHighThresholdPercent: 100,
    evictionHard: {
      'memory.available': '100Mi',
      'nodefs.available': '1%',
      'imagefs.available': '1%',
      'nodefs.inodesFree': '1%',
    },
    // A crashing pod of a test comes back within seconds, not minutes.
    ...(!runsOldest() && {
      featureGates: { KubeletCrashLoopBackOffMax: true },
      crashLoopBackOff: { maxContainerRestartPeriod: '10s' },
    }),
    nodeStatusUpdateFrequency: '5s',
    // An unchanged status need not be written, because the lease shows that the node lives.
    nodeStatusReportFrequency: '5m',
    maxPods: 200,
  });

export const kubeletFlags = (folder: string, node: NodeIdentity): string[] =>
  flags({
    config: `${folder}/kubelet.yaml`,
    kubeconfig: `${folder}/kubelet.kubeconfig`,
    'root-dir': `${folder}/kubelet`,
    'cert-dir': `${folder}/kubelet/pki`,
    'hostname-override': node.name,
    'node-ip': node.address,
    // Nothing here reads the containers' statistics, which are much of an idle kubelet's work.
    'housekeeping-interval': '60s',
  });

export const kubeProxyConfig = ({ folder, node }: NodePaths): string =>
  stringify({
    apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
    kind: 'KubeProxyConfiguration',
    mode: 'nftables',
    bindAddress: node.address,
    healthzBindAddress: '127.0.0.1:10256',
    metricsBindAddress: '127.0.0.1:10249',
    clusterCIDR: podRange,
    hostnameOverride: node.name,
    oomScoreAdj: 0,
    conntrack: { maxPerCore: 0, min: 0 },
    nftables: { minSyncPeriod: '100ms' },
    clientConnection: { kubeconfig: `${folder}/kube-proxy.kubeconfig` },
  });

export const schedulerConfig = (folder: string, rate: Rate): string =>
  stringify({
    apiVersion: 'kubescheduler.config.k8s.io/v1',
    kind: 'KubeSchedulerConfiguration',
    leaderElection: { leaderElect: false },
    clientConnection: { kubeconfig: `${folder}/scheduler.kubeconfig`, qps: rate.qps, burst: rate.burst },
  });

export const schedulerFlags = (folder: string): string[] =>
  flags({
    config: `${folder}/scheduler.yaml`,
    'authentication-kubeconfig': `${folder}/scheduler.kubeconfig`,
    'authorization-kubeconfig': `${folder}/scheduler.kubeconfig`,
    'bind-address': '127.0.0.1',
    'secure-port': 0,
  });

/** `context=NAME` is a kubeconfig context into which the demo can load its images. */
export type Need = 'node' | 'python' | 'git' | 'linux-x64' | 'containers' | 'pods' | `context=${string}`;

/** Returns why the machine doesn't meet `need`, and the way that works. */
export declare const unmet: (need: Need) => string | undefined;

export type PodRuntime = 'containers' | 'processes';
/** Says how a new embedded cluster runs its pods. Throws if SCS_PODS asks for the impossible. */
export declare const podRuntime: () => PodRuntime;

/** The folders in which systems keep the network plugins. */
export declare const CNI_FOLDERS: readonly string[];
/** Lists the Debian packages whose programs containers need and this machine lacks. */
export declare const missingPackages: () => string[];

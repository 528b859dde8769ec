/** `context=NAME` is a kubeconfig context into which the demo can load its images. */
export type Need = 'node' | 'python' | 'python-3.11' | 'git' | 'linux-x64' | 'root' | `context=${string}`;

/** Returns why the machine doesn't meet `need`, and the way that works. */
export declare const unmet: (need: Need) => string | undefined;

export declare const DEMO_WORKSPACES: readonly string[];

/** Returns the manifests of these workspaces and of those that they import, by folder. */
export declare const manifestsOf: (
  workspaces: readonly string[],
) => Map<string, { readonly name: string; readonly dependencies: Readonly<Record<string, string>> }>;

/** Runs `work` while no other process changes node_modules. */
export declare const withPackagesLock: <T>(work: () => T | Promise<T>, lock?: string) => Promise<T>;

export declare const fetchPackage: (
  name: string,
  pin: { readonly version: string; readonly integrity: string },
  parent: string,
) => string;

/** The Move packages in the order of their publishing, each with one of its modules. */
export const PACKAGES = [
  { name: 'scs', module: 'committee' },
  { name: 'order', module: 'order' },
] as const;
export type PackageName = (typeof PACKAGES)[number]['name'];

/** A release compiles for this address, and the publisher puts its own in that place. */
export const PLACEHOLDER_ADDRESS = '0x7227b99fea192a6eb6045f957cf8f0fe16cd708e71bced066fc75a271c005683';

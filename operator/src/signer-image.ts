/** The image scs-signer also runs the gas sponsor, which needs the same client for the chain. */
if (process.argv[2] === 'sponsor') await import('./sponsor/main.ts');
else await import('./signer/main.ts');

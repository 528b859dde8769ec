/** The package's main function reads only PGPASSFILE, and no file that a URL names. */
declare module 'pgpass/lib/helper.js' {
  type Login = Readonly<Record<'host' | 'port' | 'database' | 'user', string | number>>;
  const helper: {
    parseLine(line: string): (Login & { readonly password: string }) | null;
    match(wanted: Login, entry: Login): boolean;
  };
  export default helper;
}

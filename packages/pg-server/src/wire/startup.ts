/** The start of a connection, up to the accepted password. */
import { fatal, type Channel } from './channel.ts';
import { BodyReader, frame, int32, string } from './messages.ts';
import { beginExchange, MECHANISM, type Verifier } from './scram.ts';

/** PostgreSQL has the same limit. */
const MAX_STARTUP_BYTES = 10_000;
const CANCEL_REQUEST = 80_877_102;
/** The codes of SSLRequest and GSSENCRequest, which stand in place of a protocol version. */
const ENCRYPTION_REQUESTS = [80_877_103, 80_877_104];
const PROTOCOL_3_0 = 3 << 16;
const AUTHENTICATION = { ok: 0, sasl: 10, saslContinue: 11, saslFinal: 12 };

export type Startup =
  | { readonly kind: 'cancel'; readonly pid: number; readonly secret: Buffer }
  | { readonly kind: 'session'; readonly settings: ReadonlyMap<string, string> };

interface Parameter {
  readonly name: string;
  readonly value: string;
}

/** Spaces separate the words of `options`. A backslash keeps a space in a word. */
const OPTION_WORD = /(?:\\.|\S)+/gs;
const ESCAPED_CHARACTER = /\\(.)/gs;
/** Matches name=value, -cname=value and --name=value. */
const ASSIGNMENT = /^(?:-c|--)?([^=-][^=]*)=(.*)$/s;
const PROTOCOL_EXTENSION_PREFIX = '_pq_.';

const parseOption = (word: string): Parameter => {
  const [, name, value] = ASSIGNMENT.exec(word.replaceAll(ESCAPED_CHARACTER, '$1')) ?? [];
  if (name === undefined) throw fatal('syntaxError', `The option ${word} is not of the form -c name=value.`);
  return { name: name.replaceAll('-', '_'), value: value! };
};

/** Reads "-c name=value" and "--name=value". */
const parseOptions = (options: string): Parameter[] =>
  (options.match(OPTION_WORD) ?? []).filter((word) => word !== '-c').map(parseOption);

const readParameters = (reader: BodyReader): Parameter[] => {
  const parameters: Parameter[] = [];
  for (let name = reader.string(); name !== ''; name = reader.string())
    parameters.push({ name, value: reader.string() });
  reader.end();
  return parameters;
};

/** Tells a client that wants more that this server has version 3.0, and none of its extensions. */
const negotiateProtocol = (channel: Channel, version: number, parameters: readonly Parameter[]): void => {
  const extensions = parameters.map(({ name }) => name).filter((name) => name.startsWith(PROTOCOL_EXTENSION_PREFIX));
  if (version !== PROTOCOL_3_0 || extensions.length > 0)
    channel.send(frame('v', int32(PROTOCOL_3_0), int32(extensions.length), ...extensions.map(string)));
};

const settingsAmong = (parameters: readonly Parameter[]): Map<string, string> => {
  // The password is the only secret, so any user and any database will do.
  const settings = parameters
    .filter(({ name }) => name !== 'user' && name !== 'database' && !name.startsWith(PROTOCOL_EXTENSION_PREFIX))
    .flatMap((parameter) => (parameter.name === 'options' ? parseOptions(parameter.value) : [parameter]));
  return new Map(settings.map(({ name, value }) => [name.toLowerCase(), value]));
};

const authenticationMessage = (step: number, ...parts: readonly Buffer[]): Buffer => frame('R', int32(step), ...parts);

const authenticate = async (channel: Channel, verifier: Verifier): Promise<void> => {
  const ask = async (step: number, ...parts: readonly Buffer[]): Promise<Buffer> => {
    channel.send(authenticationMessage(step, ...parts));
    await channel.flush();
    const { type, body } = await channel.receive(MAX_STARTUP_BYTES);
    if (type !== 'p') throw fatal('protocolViolation', 'The client must sign in first.');
    return body;
  };
  const first = new BodyReader(await ask(AUTHENTICATION.sasl, string(MECHANISM), string('')));
  if (first.string() !== MECHANISM) throw fatal('protocolViolation', `This server signs in by ${MECHANISM} alone.`);
  const { serverFirst, finish } = beginExchange(verifier, first.value()?.toString() ?? '');
  const clientFinal = await ask(AUTHENTICATION.saslContinue, Buffer.from(serverFirst));
  const serverFinal = finish(clientFinal.toString());
  channel.send(
    authenticationMessage(AUTHENTICATION.saslFinal, Buffer.from(serverFinal)),
    authenticationMessage(AUTHENTICATION.ok),
  );
};

/** Reads a request to cancel, or signs the client in. Throws SqlStateError. */
export const startUp = async (channel: Channel, verifier: Verifier): Promise<Startup> => {
  const unasked = new Set(ENCRYPTION_REQUESTS);
  for (;;) {
    const reader = new BodyReader(await channel.receiveBody(MAX_STARTUP_BYTES));
    const version = reader.int32();
    if (version === CANCEL_REQUEST) return { kind: 'cancel', pid: reader.int32(), secret: reader.bytes(4) };
    const majorVersion = version >> 16;
    if (majorVersion === 3) {
      const parameters = readParameters(reader);
      negotiateProtocol(channel, version, parameters);
      const settings = settingsAmong(parameters);
      await authenticate(channel, verifier);
      return { kind: 'session', settings };
    }
    // A client may ask for each kind of encryption once.
    const asksForEncryption = unasked.delete(version);
    if (!asksForEncryption) throw fatal('featureNotSupported', "This server speaks PostgreSQL's protocol 3.0.");
    // The server listens on this machine alone, so it offers neither TLS nor GSSAPI.
    channel.send(Buffer.from('N'));
    await channel.flush();
  }
};

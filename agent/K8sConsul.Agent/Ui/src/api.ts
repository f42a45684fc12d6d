// The agent's HTTP API, with the token of whoever is logged in.
import { send } from './first.js';
import { currentToken } from './token';

export class ApiError extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }

  /** The token, or its absence, does not allow the call. */
  get isDenied(): boolean {
    return this.status === 403;
  }

  get isUnknownToken(): boolean {
    return this.isDenied && this.message.includes('ACL not found');
  }

  get isAclOff(): boolean {
    return this.status === 401;
  }
}

/** For this long after a write, reads go through the leader, so that they show the write. */
const readOwnWritesMs = 3000;

let lastWriteAt = -Infinity;

const writeListeners = new Set<(warnings: string[]) => void>();

/** The page can do without these reads, so a refusal counts as the 404 of an older release. */
const optionalRoutes = ['/v1/kv-list/', '/v1/kv-ttl/', '/v1/agent/diagnosis'];

const servedRoutes = new Set<string>();

export interface CallOptions {
  body?: BodyInit | undefined;
  signal?: AbortSignal | undefined;
  /** Of another token than the one that is logged in. */
  token?: string | undefined;
}

/** An answer of any status but those of errors. 404 is an answer: there is no such thing. */
export async function call(method: string, path: string, options: CallOptions = {}): Promise<Response> {
  let response: Response;
  try {
    response = await send(method, path, options.token ?? currentToken()?.SecretID, options.body, options.signal);
  } catch (failure) {
    if (options.signal?.aborted) {
      throw failure;
    }

    throw new ApiError(0, 'The agent is not responding.');
  }

  const optional = method === 'GET' ? optionalRoutes.find((route) => path.startsWith(route)) : undefined;
  if (optional && isRefusal(optional, response)) {
    return new Response(null, { status: 404 });
  }

  if (!response.ok && response.status !== 404) {
    throw new ApiError(response.status, (await response.text()).trim() || `The agent answered with status ${response.status}.`);
  }

  if (optional) {
    servedRoutes.add(optional);
  }

  return response;
}

/** A reverse proxy that allows only the routes that it knows has a status or a web page of its own. A refused token fails again at `kv`. */
function isRefusal(route: string, { status, headers }: Response): boolean {
  if (status === 408 || status === 429 || status === 504) {
    return false;
  }

  // Once the route has worked, such a page is an outage. Taking it for a refusal would make a key lose its TTL.
  const isPage = headers.get('Content-Type')?.startsWith('text/html') === true;
  return (status >= 400 && status < 500) || status === 501 || (isPage && !servedRoutes.has(route));
}

/** The JSON of a response. The flags of keys become strings, because a JavaScript number holds only 53 of their 64 bits. */
export async function bodyOf<T>(path: string, response: Response): Promise<T> {
  // The pattern cannot match within a string, where quotes are escaped.
  return path.startsWith('/v1/kv')
    ? (JSON.parse((await response.text()).replace(/"Flags":\s*(\d+)/g, '"Flags":"$1"')) as T)
    : ((await response.json()) as T);
}

/** Undefined when there is no such thing. */
export async function read<T>(path: string, options?: CallOptions): Promise<T | undefined> {
  const response = await call('GET', path, options);
  return response.status === 404 ? undefined : bodyOf<T>(path, response);
}

/** Makes a read stale, so that any server answers it at once, also without a leader. */
export function preferStale(path: string): string {
  return performance.now() - lastWriteAt < readOwnWritesMs ? path : `${path}&stale`;
}

/** Anonymous callers are never told that results were filtered, so for them a policy that denies by default must suffice. */
export function hasHiddenResults({ headers }: Response): boolean {
  return headers.get('X-Consul-Results-Filtered-By-ACLs') === 'true' || (!currentToken() && headers.get('X-Consul-Default-ACL-Policy') === 'deny');
}

/** A read whose result is only shown, so it may be stale. There is no data if there is no such thing. */
export async function readForDisplay<T>(path: string, signal?: AbortSignal): Promise<{ data?: T; hasHidden: boolean }> {
  const response = await call('GET', preferStale(path), { signal });
  return { hasHidden: hasHiddenResults(response), ...(response.status !== 404 && { data: await bodyOf<T>(path, response) }) };
}

/** A write, and what it answers. Text and bytes are sent as they are, and any other body as JSON. */
export async function write<T>(method: string, path: string, body?: unknown): Promise<T> {
  const isRaw = body === undefined || typeof body === 'string' || body instanceof Uint8Array;
  const response = await call(method, path, { body: isRaw ? (body as BodyInit | undefined) : JSON.stringify(body) });
  if (response.status === 404) {
    throw new ApiError(404, (await response.text()).trim() || 'It no longer exists.');
  }

  lastWriteAt = performance.now();
  const warnings = decodeURIComponent(response.headers.get('X-Consul-Warning') ?? '').split('\n').filter(Boolean);
  writeListeners.forEach((listener) => listener(warnings));
  return (await response.json()) as T;
}

/** Calls `listener` after each successful write, with the server's warnings about it. */
export function onWrite(listener: (warnings: string[]) => void): () => void {
  writeListeners.add(listener);
  return () => writeListeners.delete(listener);
}

/** A path of the API in a datacenter. Each part is encoded; a query may follow. */
export function apiPath(datacenter: string, parts: readonly string[], query: Record<string, string> = {}): string {
  const search = new URLSearchParams({ dc: datacenter, ...query });
  return `/v1/${parts.map(encodeURIComponent).join('/')}?${search}`;
}

/** Only older releases respond 404 to a route other than `kv`. */
type KeyRoute = 'kv' | 'kv-list' | 'kv-history' | 'kv-ttl';

/** A key's slashes stay as they are. */
export function keyPath(datacenter: string, key: string, query: Record<string, string> = {}, route: KeyRoute = 'kv'): string {
  const search = new URLSearchParams({ dc: datacenter, ...query });
  return `/v1/${route}/${encodeURIComponent(key).replaceAll('%2F', '/')}?${search}`;
}

export function toApiError(failure: unknown): ApiError {
  return failure instanceof ApiError ? failure : new ApiError(0, messageOf(failure));
}

export function isTimeout(failure: unknown): boolean {
  return failure instanceof DOMException && failure.name === 'TimeoutError';
}

export function messageOf(failure: unknown): string {
  return isTimeout(failure) ? 'The request timed out.' : failure instanceof Error ? failure.message : String(failure);
}

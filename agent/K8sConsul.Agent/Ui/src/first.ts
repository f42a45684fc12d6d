// A script of its own that runs while the rest of the page still loads: it asks for the list that most people come for.

export interface Token {
  AccessorID: string;
  SecretID: string;
  Description: string;
  /** This page created the token by single sign-on, so logging out deletes it. */
  IsFromLogin?: boolean;
}

/** Where the agent serves this page, with a slash at both ends: the folder of this script. */
export const root = new URL('.', import.meta.url).pathname;

/** Where the agent itself has this page. It is the end of `root` if a reverse proxy adds a prefix. */
const contentPath = document.documentElement.dataset['contentPath'] ?? root;

/** Where the browser finds the agent's own root, with a slash at both ends. */
export const agentRoot = new URL('../'.repeat(contentPath.split('/').length - 2), import.meta.url).pathname;

/** In the browser's storage, as Consul's own page has it. */
export const tokenKey = 'consul:token';

export const datacentersPath = '/v1/catalog/datacenters';

export function servicesPath(datacenter: string): string {
  return `/v1/internal/ui/services?${new URLSearchParams({ dc: datacenter })}`;
}

/** Enough for a tall window. They can be seen while thousands more are still on their way. */
export function firstServicesPath(datacenter: string): string {
  return `${servicesPath(datacenter)}&first=50&since=&stale`;
}

export function storedToken(): Token | undefined {
  const text = localStorage.getItem(tokenKey);
  if (!text) {
    return undefined;
  }

  try {
    const stored = JSON.parse(text) as Partial<Token>;
    const { AccessorID, SecretID, Description, IsFromLogin } = stored;
    return SecretID ? { AccessorID: AccessorID ?? '', SecretID, Description: Description ?? '', IsFromLogin: IsFromLogin === true } : undefined;
  } catch {
    // Not ours: as if nobody were logged in.
    return undefined;
  }
}

interface Early {
  token: string | undefined;
  end: AbortController;
  answer: Promise<Response>;
}

const early = new Map<string, Early>();

/** Asks the agent. The first who asks for what is on its way already gets that answer. */
export function send(method: string, path: string, token: string | undefined, body: BodyInit | undefined, signal: AbortSignal | undefined): Promise<Response> {
  const known = early.get(path);
  if (method === 'GET' && known && known.token === token) {
    early.delete(path);
    signal?.addEventListener('abort', () => known.end.abort());
    return known.answer;
  }

  const headers = token ? { 'X-Consul-Token': token } : {};
  return fetch(agentRoot + path.slice(1), { method, headers, body: body ?? null, signal: signal ?? null, cache: 'no-store' });
}

function sendEarly(path: string): Promise<Response> {
  const token = storedToken()?.SecretID;
  const end = new AbortController();
  const answer = send('GET', path, token, undefined, end.signal).then(readAhead);
  early.set(path, { token, end, answer });
  return answer;
}

/** Whoever asks for the data later need not wait, and can draw them at once. */
async function readAhead(response: Response): Promise<Response> {
  if (response.ok && response.headers.get('Content-Type')?.includes('json')) {
    const data: unknown = await response.json();
    response.json = () => Promise.resolve(data);
  }

  return response;
}

async function begin(): Promise<void> {
  const [datacenter, section = 'services', name] = location.pathname.slice(root.length).split('/').map(decodeURIComponent);
  const datacenters = sendEarly(datacentersPath);
  const askForServices = async () => sendEarly(firstServicesPath(datacenter || ((await (await datacenters).json()) as string[])[0]!));
  await Promise.all([datacenters, section === 'services' && !name && datacenter !== 'settings' && askForServices()]);
}

/** Over when the answers are here. If one cannot be had, whoever needs it meets the failure, and asks again. */
export const begun = begin().catch(() => {});

// Logins at an OpenID Connect provider. The tab leaves for the provider, which sends it back to `callbackPath` with a code.
import { messageOf, read, write } from './api';
import { root } from './first.js';
import { navigate } from './router';
import { setToken, type Token } from './token';

export interface OidcMethod {
  Name: string;
  DisplayName: string;
}

/** What the tab remembers while it is at the provider. */
interface PendingLogin {
  method: string;
  state: string;
  nonce: string;
  returnTo: string;
}

const callbackPath = `${root}oidc/callback`;
const pendingKey = 'consul:oidc-login';

/** The methods of the agent's own datacenter, because their tokens may be valid only there. */
export async function readOidcMethods(): Promise<OidcMethod[]> {
  return (await read<OidcMethod[]>('/v1/internal/ui/oidc-auth-methods?stale')) ?? [];
}

export async function beginLogin(method: string): Promise<void> {
  const nonce = crypto.getRandomValues(new Uint32Array(8)).join('-');
  const { AuthURL } = await write<{ AuthURL: string }>('POST', '/v1/acl/oidc/auth-url', {
    AuthMethod: method,
    RedirectURI: location.origin + callbackPath,
    ClientNonce: nonce,
  });
  const state = new URL(AuthURL).searchParams.get('state') ?? '';
  const pending: PendingLogin = { method, state, nonce, returnTo: location.pathname + location.search };
  sessionStorage.setItem(pendingKey, JSON.stringify(pending));
  location.assign(AuthURL);
}

/** If the provider has sent the tab back, completes the login. Returns why it failed, or an empty string. */
export async function completeLogin(): Promise<string> {
  if (location.pathname !== callbackPath) {
    return '';
  }

  const query = new URLSearchParams(location.search);
  const pending = JSON.parse(sessionStorage.getItem(pendingKey) ?? 'null') as PendingLogin | null;
  sessionStorage.removeItem(pendingKey);
  // This also removes the code from the browser's history.
  navigate(pending?.returnTo ?? root, true);

  // Otherwise a link could log the user in as somebody else.
  if (!pending || pending.state !== query.get('state')) {
    return 'This login was not started in this tab. Log in again.';
  }

  const code = query.get('code');
  if (!code) {
    return `The provider refused the login: ${query.get('error_description') ?? query.get('error') ?? 'it gave no reason'}`;
  }

  try {
    const { AccessorID, SecretID, Description } = await write<Token>('POST', '/v1/acl/oidc/callback', {
      AuthMethod: pending.method,
      State: pending.state,
      Code: code,
      ClientNonce: pending.nonce,
    });
    setToken({ AccessorID, SecretID, Description, IsFromLogin: true });
    return '';
  } catch (failure) {
    return `The login failed: ${messageOf(failure)}`;
  }
}

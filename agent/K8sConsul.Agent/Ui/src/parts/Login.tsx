import { useEffect, useState } from 'preact/hooks';
import { ApiError, call, messageOf, read, toApiError, type CallOptions } from '../api';
import { beginLogin, readOidcMethods, type OidcMethod } from '../singleSignOn';
import { currentToken, setToken, type Token } from '../token';
import { confirmDiscard } from '../unsaved';
import { Dialog } from './Dialog';

const askEvent = 'ask-for-token';

/** Opens the dialog from wherever a token is missing. */
export function askForToken(): void {
  dispatchEvent(new Event(askEvent));
}

/** The header's button, and the dialog. `initialError` says why a single sign-on has just failed. */
export function Login({ initialError }: { initialError: string }) {
  const [isOpen, setOpen] = useState(initialError !== '');
  const [loginError, setLoginError] = useState(initialError);
  const [logoutError, setLogoutError] = useState('');
  const close = () => {
    setOpen(false);
    setLoginError('');
  };
  useEffect(() => {
    const open = () => setOpen(true);
    addEventListener(askEvent, open);
    return () => removeEventListener(askEvent, open);
  }, []);
  const token = currentToken();
  return (
    <>
      {token ? (
        <>
          <span class="identity muted" title={`Token ${token.AccessorID}`}>{token.Description || token.AccessorID.slice(0, 8)}</span>
          <button type="button" onClick={() => confirmDiscard() && void logOut(token).then(setLogoutError)}>Log out</button>
        </>
      ) : (
        <button type="button" onClick={askForToken}>Log in</button>
      )}
      {isOpen && <LoginDialog initialError={loginError} onClose={close} />}
      {logoutError && (
        <Dialog title="Your token was not deleted" onClose={() => setLogoutError('')}>
          <p>This browser no longer has the token, but it stays valid until it expires.</p>
          <p class="problem" role="alert">{logoutError}</p>
          <div class="actions"><button type="button" onClick={() => setLogoutError('')}>Close</button></div>
        </Dialog>
      )}
    </>
  );
}

/** Forgets the token, and deletes it if this page created it. Returns why it could not be deleted, or an empty string. */
async function logOut(token: Token): Promise<string> {
  setToken(undefined);
  try {
    if (token.IsFromLogin) {
      await call('POST', '/v1/acl/logout', { token: token.SecretID });
    }

    return '';
  } catch (failure) {
    // An unknown token has already expired.
    return toApiError(failure).isUnknownToken ? '' : messageOf(failure);
  }
}

/** Without a leader only the stale read works. A token that was just created may be known only to the leader. */
async function readOwnToken(options: CallOptions): Promise<Token | undefined> {
  try {
    return await read<Token>('/v1/acl/token/self?stale', options);
  } catch (failure) {
    if (failure instanceof ApiError && failure.isDenied) {
      return read<Token>('/v1/acl/token/self', options);
    }

    throw failure;
  }
}

/** A button for each auth method of type oidc. */
function SingleSignOn({ onError }: { onError: (message: string) => void }) {
  const [methods, setMethods] = useState<OidcMethod[]>([]);
  useEffect(() => {
    readOidcMethods().then(setMethods, (failure: unknown) => {
      if (!toApiError(failure).isAclOff) {
        onError(`Single sign-on is not available: ${messageOf(failure)}`);
      }
    });
  }, []);
  const begin = (name: string) => beginLogin(name).catch((failure: unknown) => onError(messageOf(failure)));
  return methods.length === 0 ? null : (
    <div class="providers">
      {methods.map(({ Name, DisplayName }) => (
        <button key={Name} type="button" class="primary" onClick={() => void begin(Name)}>Continue with {DisplayName || Name}</button>
      ))}
    </div>
  );
}

function LoginDialog({ initialError, onClose }: { initialError: string; onClose: () => void }) {
  const [secret, setSecret] = useState('');
  const [error, setError] = useState(initialError);
  const login = async () => {
    try {
      const token = await readOwnToken({ token: secret.trim() });
      if (token) {
        setToken({ AccessorID: token.AccessorID, SecretID: secret.trim(), Description: token.Description });
        onClose();
      } else {
        setError('There is no such token.');
      }
    } catch (failure) {
      setError(
        failure instanceof ApiError && failure.isDenied ? 'There is no such token.'
        : failure instanceof ApiError && failure.isAclOff ? 'ACLs are disabled in this cluster, so you do not need a token.'
        : messageOf(failure),
      );
    }
  };
  return (
    <Dialog title="Log in" onClose={onClose}>
      <SingleSignOn onError={setError} />
      <form
        onSubmit={(event) => {
          event.preventDefault();
          void login();
        }}
      >
        <label class="field">
          Secret ID of your token
          <input type="password" autocomplete="current-password" required value={secret} onInput={(event) => setSecret(event.currentTarget.value)} />
        </label>
        <p class="hint">It stays in this browser until you log out.</p>
        {error && <p class="problem" role="alert">{error}</p>}
        <div class="actions">
          <button type="submit" class="primary">Log in</button>
          <button type="button" onClick={onClose}>Cancel</button>
        </div>
      </form>
    </Dialog>
  );
}

import { useEffect, useState } from 'preact/hooks';
import { ApiError, messageOf, read } from '../api';
import { currentToken, setToken, type Token } from '../token';
import { confirmDiscard } from '../unsaved';
import { Dialog } from './Dialog';

const askEvent = 'ask-for-token';

/** Opens the dialog from wherever a token is missing. */
export function askForToken(): void {
  dispatchEvent(new Event(askEvent));
}

/** The header's button, and the dialog. */
export function Login() {
  const [isOpen, setOpen] = useState(false);
  useEffect(() => {
    const open = () => setOpen(true);
    addEventListener(askEvent, open);
    return () => removeEventListener(askEvent, open);
  }, []);
  const token = currentToken();
  return (
    <>
      {token ? (
        <button type="button" onClick={() => confirmDiscard() && setToken(undefined)} title={`Token ${token.AccessorID}`}>Log out</button>
      ) : (
        <button type="button" onClick={askForToken}>Log in</button>
      )}
      {isOpen && <LoginDialog onClose={() => setOpen(false)} />}
    </>
  );
}

function LoginDialog({ onClose }: { onClose: () => void }) {
  const [secret, setSecret] = useState('');
  const [error, setError] = useState('');
  const login = async () => {
    try {
      const token = await read<Token>('/v1/acl/token/self', { token: secret.trim() });
      if (token) {
        setToken({ AccessorID: token.AccessorID, SecretID: secret.trim() });
        onClose();
      } else {
        setError('There is no such token.');
      }
    } catch (failure) {
      setError(
        failure instanceof ApiError && failure.isDenied ? 'There is no such token.'
        : failure instanceof ApiError && failure.isAclOff ? 'Access control is switched off in this cluster: everybody may do everything.'
        : messageOf(failure),
      );
    }
  };
  return (
    <Dialog title="Log in" onClose={onClose}>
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

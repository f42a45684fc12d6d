// Who is logged in.
import { storedToken, tokenKey, type Token } from './first.js';

export type { Token };

const listeners = new Set<() => void>();
let token = storedToken();

export function currentToken(): Token | undefined {
  return token;
}

export function setToken(next: Token | undefined): void {
  token = next;
  if (next) {
    localStorage.setItem(tokenKey, JSON.stringify(next));
  } else {
    localStorage.removeItem(tokenKey);
  }

  listeners.forEach((listener) => listener());
}

export function onTokenChange(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

// Another tab has logged in or out.
addEventListener('storage', (event) => {
  if (event.key === tokenKey) {
    token = storedToken();
    listeners.forEach((listener) => listener());
  }
});

// Addresses of views. The paths are those of Consul's own page where they mean the same.
import { useEffect, useState } from 'preact/hooks';
import { root } from './first.js';
import { confirmDiscard } from './unsaved';

export interface Place {
  /** Decoded parts of the path below the root. The first is the datacenter. */
  parts: string[];
  query: URLSearchParams;
}

const listeners = new Set<() => void>();

/** The history entry that is shown. Entries hold their position, so that Back and Forward can be undone. */
let shown = currentEntry();

/** An address of this page. Empty values of the query are left out. */
export function to(parts: readonly string[], query: Record<string, string> = {}): string {
  const search = new URLSearchParams(Object.entries(query).filter(([, value]) => value !== '')).toString();
  return root + parts.map(encodeURIComponent).join('/') + (search ? `?${search}` : '');
}

export function navigate(address: string, replace = false): void {
  if (replace) {
    history.replaceState(shown.position, '', address);
  } else {
    history.pushState(shown.position + 1, '', address);
    scrollTo(0, 0);
  }

  showCurrentEntry();
}

/** Navigates at the user's request. False if they choose to keep an unsaved edit instead. */
export function leaveFor(address: string): boolean {
  const isAllowed = mayShow(new URL(address, location.href).pathname);
  if (isAllowed) {
    navigate(address);
  }

  return isAllowed;
}

export function usePlace(): Place {
  const [place, setPlace] = useState(currentPlace);
  useEffect(() => {
    const changed = () => setPlace(currentPlace());
    listeners.add(changed);
    return () => void listeners.delete(changed);
  }, []);
  return place;
}

/** A value of the address's query, which changes without a new entry in the history. */
export function useQueryValue(name: string): [string, (value: string) => void] {
  const value = usePlace().query.get(name) ?? '';
  const set = (next: string) => {
    const address = new URL(location.href);
    if (next) {
      address.searchParams.set(name, next);
    } else {
      address.searchParams.delete(name);
    }

    navigate(address.pathname + address.search, true);
  };
  return [value, set];
}

function mayShow(path: string): boolean {
  return path === shown.path || confirmDiscard();
}

function currentEntry(): { position: number; path: string } {
  return { position: typeof history.state === 'number' ? history.state : 0, path: location.pathname };
}

function showCurrentEntry(): void {
  shown = currentEntry();
  listeners.forEach((listener) => listener());
}

function currentPlace(): Place {
  const path = location.pathname.startsWith(root) ? location.pathname.slice(root.length) : '';
  return { parts: path === '' ? [] : path.split('/').map(decode), query: new URLSearchParams(location.search) };
}

function decode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    // An address that somebody typed: taken as it is.
    return part;
  }
}

addEventListener('popstate', () => {
  if (mayShow(location.pathname)) {
    showCurrentEntry();
  } else {
    history.go(shown.position - currentEntry().position);
  }
});

// Links are ordinary ones; those to other views do not load the page again.
document.addEventListener('click', (event) => {
  const link = event.target instanceof Element ? event.target.closest('a') : null;
  const isPlain = event.button === 0 && !event.ctrlKey && !event.metaKey && !event.shiftKey && !event.altKey;
  if (link && isPlain && !link.target && link.origin === location.origin && link.pathname.startsWith(root) && !event.defaultPrevented) {
    event.preventDefault();
    leaveFor(link.pathname + link.search);
  }
});

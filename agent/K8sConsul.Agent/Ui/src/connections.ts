// Over HTTP/1.1, a browser opens six connections to a host for all its windows together, and a blocking query keeps one for a minute.
// So the windows share a few slots for such queries. They agree through the storage, because Web Locks need HTTPS.

/** The other two connections are for short requests, and for loading another window. */
const slots = 4;

/** A claim is a key with this prefix and its time. Its value says when it expires, in case its window has crashed. */
const prefix = 'k8sconsul:slot:';

/** What to call if a claim of this window turns out to have no slot. */
const own = new Map<string, () => void>();

const [navigation] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[];
const isMultiplexed = /^h[23]/.test(navigation?.nextHopProtocol ?? '');

/**
 * Takes a slot for at most `durationMs`, and returns the function that releases it; undefined if none is free.
 * Windows can take the last slot at the same time. The later one then gets a call of `onLost`, and must end its request.
 */
export function takeSlot(durationMs: number, onLost: () => void): (() => void) | undefined {
  if (isMultiplexed) {
    return () => {};
  }

  if (claims().length >= slots) {
    return undefined;
  }

  const claim = `${prefix}${Date.now()}:${Math.random()}`;
  try {
    localStorage.setItem(claim, String(Date.now() + durationMs));
  } catch {
    // The storage is full. Polling needs none.
    return undefined;
  }

  own.set(claim, onLost);
  return () => release(claim);
}

function release(claim: string): void {
  own.delete(claim);
  localStorage.removeItem(claim);
}

/** The claims of all windows, the oldest first. Removes those that have expired. */
function claims(): string[] {
  const current: string[] = [];
  for (const claim of Object.keys(localStorage).filter((key) => key.startsWith(prefix))) {
    if (Number(localStorage.getItem(claim)) > Date.now()) {
      current.push(claim);
    } else {
      localStorage.removeItem(claim);
    }
  }

  return current.sort();
}

addEventListener('storage', ({ key, newValue }) => {
  if (key?.startsWith(prefix) && newValue !== null) {
    claims().slice(slots).forEach((claim) => own.get(claim)?.());
  }
});

addEventListener('pagehide', () => [...own.keys()].forEach(release));

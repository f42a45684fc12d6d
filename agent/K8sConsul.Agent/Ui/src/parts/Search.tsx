import { useEffect, useRef } from 'preact/hooks';
import { numberText, type Status } from '../model';
import { StatusMark } from './Status';

/** A field that filters as one types. The key "/" goes there from anywhere. */
export function Search({ label, value, onChange }: { label: string; value: string; onChange: (value: string) => void }) {
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => {
    const go = (event: KeyboardEvent) => {
      const isTyping = event.target instanceof Element && event.target.closest('input, textarea, select, dialog') !== null;
      if (event.key === '/' && !isTyping && !event.ctrlKey && !event.metaKey && !event.altKey) {
        event.preventDefault();
        field.current?.focus();
      }
    };
    addEventListener('keydown', go);
    return () => removeEventListener('keydown', go);
  }, []);
  return (
    <input
      ref={field}
      type="search"
      class="search"
      aria-label={label}
      aria-keyshortcuts="/"
      placeholder={label}
      value={value}
      onInput={(event) => onChange(event.currentTarget.value)}
    />
  );
}

const statuses: readonly Status[] = ['critical', 'warning', 'maintenance', 'passing'];

interface StatusFilterProps {
  chosen: string;
  /** Undefined while they are not known. */
  counts: Record<Status, number> | undefined;
  /** In place of the usual words for the statuses. */
  words?: Partial<Record<Status, string>>;
  onChange: (status: string) => void;
}

/** Buttons with the number of each status. A second press of one shows all again. */
export function StatusFilter({ chosen, counts, words, onChange }: StatusFilterProps) {
  return (
    <div class="choices" role="group" aria-label="Status">
      {statuses.filter((status) => status !== 'maintenance' || chosen === status || counts?.maintenance).map((status) => (
        <button
          key={status}
          type="button"
          class="choice"
          aria-pressed={chosen === status}
          onClick={() => onChange(chosen === status ? '' : status)}
        >
          <StatusMark status={status} word={words?.[status]} /> <b>{counts && numberText(counts[status])}</b>
        </button>
      ))}
    </div>
  );
}

export function countStatuses(all: Iterable<Status>): Record<Status, number> {
  const counts: Record<Status, number> = { passing: 0, warning: 0, critical: 0, maintenance: 0, none: 0 };
  for (const status of all) {
    counts[status]++;
  }

  return counts;
}

import type { Status } from '../model';

const words: Record<Status, string> = { passing: 'Passing', warning: 'Warning', critical: 'Critical', maintenance: 'Maintenance', none: 'No checks' };

// A shape for each status, so that none depends on its colour.
const shapes: Record<Status, string> = {
  passing: 'M8 1a7 7 0 1 0 0 14A7 7 0 0 0 8 1Zm-1 10L4 8l1-1 2 2 4-4 1 1Z',
  warning: 'M8 1 0.500 14.500h15ZM7.200 5.500h1.600v4.700H7.200Zm0 6h1.600v1.600H7.200Z',
  critical: 'M5 1h6l4 4v6l-4 4H5l-4-4V5Zm.200 3L4 5.200 6.800 8 4 10.800 5.200 12 8 9.200 10.800 12 12 10.800 9.200 8 12 5.200 10.800 4 8 6.800Z',
  maintenance: 'M8 1a7 7 0 1 0 0 14A7 7 0 0 0 8 1ZM5.300 4.800h1.900v6.400H5.300Zm3.500 0h1.900v6.400H8.800Z',
  none: 'M8 1a7 7 0 1 0 0 14A7 7 0 0 0 8 1Zm0 1.600a5.400 5.400 0 1 1 0 10.800A5.400 5.400 0 0 1 8 2.600Z',
};

export function StatusIcon({ status, label }: { status: Status; label?: string | undefined }) {
  return (
    <svg class={`icon ${status}`} viewBox="0 0 16 16" role="img" aria-label={label ?? words[status]}>
      <path fill-rule="evenodd" d={shapes[status]} />
    </svg>
  );
}

/** Shape, colour and word. */
export function StatusMark({ status, word }: { status: Status; word?: string | undefined }) {
  return (
    <span class={`mark ${status}`}>
      <svg class={`icon ${status}`} viewBox="0 0 16 16" aria-hidden="true">
        <path fill-rule="evenodd" d={shapes[status]} />
      </svg>
      {word ?? words[status]}
    </span>
  );
}

import { usePlace } from '../router';

/** Where the shown page of a list begins. It is in the address, so that the browser's Back shows the page before. */
export function usePageStart(): { after?: string } {
  const after = usePlace().query.get('after');
  return after ? { after } : {};
}

/** Links to other pages of a list. `next` is where the next page begins; empty if there is none. */
export function Pages({ next }: { next: string }) {
  const { after } = usePageStart();
  return !after && !next ? null : (
    <nav class="actions" aria-label="Pages">
      {after && <a class="button" href={pageAddress('')}>First page</a>}
      {next && <a class="button" href={pageAddress(next)}>Next page</a>}
    </nav>
  );
}

function pageAddress(after: string): string {
  const address = new URL(location.href);
  if (after) {
    address.searchParams.set('after', after);
  } else {
    address.searchParams.delete('after');
  }

  return address.pathname + address.search;
}

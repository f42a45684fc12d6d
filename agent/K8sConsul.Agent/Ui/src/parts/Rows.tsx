import type { ComponentChildren } from 'preact';
import { useCallback, useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

/** Rows above and below the window that are drawn too, so that scrolling and the Tab key find them. */
const spare = 12;

/** The breakpoint of style.css, below which a row has several lines. */
const phone = matchMedia('(max-width: 600px)');

/** In pixels. All rows are alike, so that only those in the window need to exist. */
const rowHeight = () => (phone.matches ? 72 : 46);

interface Props<T> {
  items: readonly T[];
  label: string;
  keyOf: (item: T) => string;
  children: (item: T) => ComponentChildren;
}

/** A list of any length in the page's own scrolling. */
export function Rows<T>({ items, label, keyOf, children }: Props<T>) {
  const [height, setHeight] = useState(rowHeight);
  useEffect(() => {
    const adapt = () => setHeight(rowHeight());
    phone.addEventListener('change', adapt);
    return () => phone.removeEventListener('change', adapt);
  }, []);
  const list = useRef<HTMLUListElement>(null);
  const [[first, last], setWindow] = useState<[number, number]>(() => [0, Math.ceil(innerHeight / height)]);
  const look = useCallback(() => {
    const top = list.current?.getBoundingClientRect().top ?? 0;
    const from = Math.max(0, Math.floor(-top / height) - spare);
    const until = Math.ceil((innerHeight - top) / height) + spare;
    setWindow((now) => (now[0] === from && now[1] === until ? now : [from, until]));
  }, [height]);
  const isShown = useRef(false);
  useLayoutEffect(() => {
    // Measuring makes the browser lay out the page at once. The first rows of a new list are known without.
    if (isShown.current) {
      look();
    }

    isShown.current = true;
  }, [look, items.length]);
  useEffect(() => {
    // At the top of the page the rows that are drawn already are enough until somebody scrolls.
    if (scrollY > 0) {
      look();
    }

    addEventListener('scroll', look, { passive: true });
    addEventListener('resize', look);
    return () => {
      removeEventListener('scroll', look);
      removeEventListener('resize', look);
    };
  }, [look, items.length]);
  return (
    <ul ref={list} class="rows" aria-label={label} style={{ height: `${items.length * height}px` }}>
      {items.slice(first, last).map((item, at) => (
        <li
          key={keyOf(item)}
          class="row"
          aria-setsize={items.length}
          aria-posinset={first + at + 1}
          style={{ height: `${height}px`, transform: `translateY(${(first + at) * height}px)` }}
        >
          {children(item)}
        </li>
      ))}
    </ul>
  );
}

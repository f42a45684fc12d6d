import type { ComponentProps } from 'preact';
import { useRef } from 'preact/hooks';
import { firstLineEnding, restoreLineEndings, toLineFeeds } from '../lineEndings';
import { Highlighted, highlightedLengthMax, type Syntax } from './Highlighted';

type Props = ComponentProps<'textarea'> & { text: string; syntax?: Syntax | undefined; onText: (text: string) => void };

/**
 * A textarea that keeps the line endings of its text. New lines end like the first one.
 * With a syntax, its own text is transparent, and a coloured copy lies behind it.
 */
export function TextArea({ text, syntax, onText, ...attributes }: Props) {
  // Remembered, because the user may delete all lines and then type new ones.
  const ending = useRef('\n');
  ending.current = firstLineEnding(text) ?? ending.current;
  const copy = useRef<HTMLPreElement>(null);
  const shown = toLineFeeds(text);
  return (
    <span class="editor">
      {/* eslint-disable-next-line no-restricted-syntax -- This is the wrapper that the rule asks for. */}
      <textarea
        {...attributes}
        spellcheck={false}
        value={shown}
        onInput={(event) => onText(restoreLineEndings(text, event.currentTarget.value, ending.current))}
        onScroll={(event) => copy.current?.scrollTo(0, event.currentTarget.scrollTop)}
      />
      {syntax && shown && shown.length < highlightedLengthMax && (
        <pre ref={copy} aria-hidden="true"><Highlighted text={`${shown}\n`} syntax={syntax} /></pre>
      )}
    </span>
  );
}

import type { ComponentProps } from 'preact';
import { useRef } from 'preact/hooks';
import { firstLineEnding, restoreLineEndings, toLineFeeds } from '../lineEndings';

type Props = ComponentProps<'textarea'> & { text: string; onText: (text: string) => void };

/** A textarea that keeps the line endings of its text. New lines end like the first one. */
export function TextArea({ text, onText, ...attributes }: Props) {
  // Remembered, because the user may delete all lines and then type new ones.
  const ending = useRef('\n');
  ending.current = firstLineEnding(text) ?? ending.current;
  return (
    // eslint-disable-next-line no-restricted-syntax -- This is the wrapper that the rule asks for.
    <textarea
      {...attributes}
      spellcheck={false}
      value={toLineFeeds(text)}
      onInput={(event) => onText(restoreLineEndings(text, event.currentTarget.value, ending.current))}
    />
  );
}

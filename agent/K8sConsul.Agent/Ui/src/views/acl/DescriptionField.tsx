import { useState } from 'preact/hooks';
import { firstLineEnding } from '../../lineEndings';
import { TextArea } from '../../parts/TextArea';

export function DescriptionField({ text, onText }: { text: string; onText: (text: string) => void }) {
  // An input removes line breaks.
  const [isMultiline] = useState(firstLineEnding(text) !== undefined);
  return (
    <label class="field">
      Description
      {isMultiline
        ? <TextArea rows={3} text={text} onText={onText} />
        : <input value={text} onInput={(event) => onText(event.currentTarget.value)} />}
    </label>
  );
}

import { indentJson } from '../indentJson';
import { jsonProblem } from '../values';
import { TextArea } from './TextArea';

export type Format = 'text' | 'json';

interface Props {
  text: string;
  format: Format;
  onText: (text: string) => void;
  onFormat: (format: Format) => void;
}

/** A key's value as text, or as JSON that is checked while one types. */
export function ValueField({ text, format, onText, onFormat }: Props) {
  const problem = format === 'json' ? jsonProblem(text) : '';
  return (
    <>
      <div class="fieldhead">
        <label for="value">Value</label>
        <select aria-label="Format" value={format} onChange={(event) => onFormat(event.currentTarget.value === 'json' ? 'json' : 'text')}>
          <option value="text">Text</option>
          <option value="json">JSON</option>
        </select>
        {format === 'json' && (
          <button type="button" disabled={problem !== ''} onClick={() => onText(indentJson(text))}>Indent</button>
        )}
      </div>
      <TextArea id="value" rows={14} aria-invalid={problem !== ''} aria-describedby="value-problem" text={text} onText={onText} />
      <p id="value-problem" class="problem">{problem && `No valid JSON: ${problem}`}</p>
    </>
  );
}

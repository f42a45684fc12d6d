import { indentJson } from '../indentJson';
import { jsonProblem } from '../values';
import type { Syntax } from './Highlighted';
import { TextArea } from './TextArea';

export type Format = 'text' | Syntax;

const formats: Record<Format, string> = { text: 'Text', json: 'JSON', yaml: 'YAML', hcl: 'HCL' };

/** The format that the ending of a key's name suggests. */
export function formatOfName(name: string): Format {
  return /\.ya?ml$/i.test(name) ? 'yaml' : /\.(hcl|tf|nomad)$/i.test(name) ? 'hcl' : 'text';
}

interface Props {
  text: string;
  format: Format;
  onText: (text: string) => void;
  onFormat: (format: Format) => void;
}

/** A key's value in a format that gives its colours. JSON is also checked while one types. */
export function ValueField({ text, format, onText, onFormat }: Props) {
  const problem = format === 'json' ? jsonProblem(text) : '';
  return (
    <>
      <div class="fieldhead">
        <label for="value">Value</label>
        <select aria-label="Format" value={format} onChange={(event) => onFormat(event.currentTarget.value as Format)}>
          {Object.entries(formats).map(([name, title]) => <option key={name} value={name}>{title}</option>)}
        </select>
        {format === 'json' && (
          <button type="button" disabled={problem !== ''} onClick={() => onText(indentJson(text))}>Indent</button>
        )}
      </div>
      <TextArea
        id="value"
        rows={14}
        aria-invalid={problem !== ''}
        aria-describedby="value-problem"
        text={text}
        syntax={format === 'text' ? undefined : format}
        onText={onText}
      />
      <p id="value-problem" class="problem">{problem && `Invalid JSON: ${problem}`}</p>
    </>
  );
}

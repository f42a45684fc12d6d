import { indentJson } from '../indentJson';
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
  /** Why the text is not valid in the format; empty if it is. */
  problem: string;
  onText: (text: string) => void;
  onFormat: (format: Format) => void;
}

/** A key's value in a format that gives its colours. */
export function ValueField({ text, format, problem, onText, onFormat }: Props) {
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
      <p id="value-problem" class="problem" role={problem && format === 'yaml' ? 'alert' : undefined}>{problem}</p>
    </>
  );
}

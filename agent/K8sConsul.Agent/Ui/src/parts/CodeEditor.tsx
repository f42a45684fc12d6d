import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Editor } from '../editor/editor.js';
import { useEditorScript } from '../editorScript';
import type { Format } from '../formats';
import { TextArea } from './TextArea';

interface Props {
  label: string;
  text: string;
  format: Format;
  /** Why the text is not valid in the format. */
  problem?: string;
  placeholder?: string;
  isReadOnly?: boolean;
  onText: (text: string) => void;
}

/** An editor that changes no byte but the edited ones. If its script cannot be loaded, a plain field takes its place. */
export function CodeEditor({ label, text, format, problem = '', placeholder = '', isReadOnly = false, onText }: Props) {
  const { script, error } = useEditorScript();
  const host = useRef<HTMLDivElement>(null);
  const editor = useRef<Editor | undefined>(undefined);
  const report = useRef(onText);
  report.current = onText;
  useLayoutEffect(() => {
    const options = { label, text, format, problem, placeholder, isReadOnly, onText: (edited: string) => report.current(edited) };
    editor.current = script?.createEditor(host.current!, options);
    return editor.current?.destroy;
  }, [script, label, placeholder, isReadOnly]);
  useLayoutEffect(() => editor.current?.show({ text, format, problem }));
  return error ? (
    <>
      <TextArea rows={14} aria-label={label} readOnly={isReadOnly} text={text} onText={onText} />
      <p class="muted">The full editor could not be loaded: {error}</p>
    </>
  ) : (
    <div ref={host} class={problem ? 'code editable invalid' : 'code editable'} aria-busy={!script} />
  );
}

import { useLayoutEffect, useRef } from 'preact/hooks';
import { useEditorScript } from '../editorScript';
import { formatOf, type Format } from '../formats';

interface Props {
  /** Of the key. */
  name: string;
  before: string;
  after: string;
  /** By default, that of the name and the texts. */
  format?: Format;
}

/** What has changed between two values of a key. */
export function Difference({ name, before, after, format }: Props) {
  const { script, error } = useEditorScript();
  const host = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (!script || !host.current) {
      return undefined;
    }

    const view = script.createDifference(host.current, `Difference of ${name}`, before, after, format ?? formatOf(name, after || before));
    return () => view.destroy();
  }, [script, name, before, after, format]);
  if (before === after) {
    return <p class="empty">{after === '' ? 'The value is empty.' : 'The values are equal.'}</p>;
  }

  return error ? (
    <>
      <p class="muted">The difference could not be loaded: {error}</p>
      <pre tabindex={0} aria-label="Before"><del>{before}</del></pre>
      <pre tabindex={0} aria-label="After"><ins>{after}</ins></pre>
    </>
  ) : (
    <div ref={host} class="code" aria-busy={!script} />
  );
}

import type { Verdict } from './intention';

export const verdicts: readonly Verdict[] = ['allow', 'deny', 'l7'];

export const verdictWords: Record<Verdict, string> = { allow: 'Allow', deny: 'Deny', l7: 'L7 rules' };

// A shape for each verdict, so that none depends on its colour.
const shapes: Record<Verdict, string> = {
  allow: 'M2 8h12M9 3l5 5-5 5',
  deny: 'M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2ZM4 12l8-8',
  l7: 'M2 4h12M4 8h8M6 12h4',
};

export function VerdictMark({ verdict }: { verdict: Verdict }) {
  return (
    <span class={`verdict ${verdict}`}>
      <svg viewBox="0 0 16 16" aria-hidden="true"><path d={shapes[verdict]} /></svg>
      {verdictWords[verdict]}
    </span>
  );
}

/** Buttons with the number of each verdict. A second press of one shows all again. */
export function VerdictFilter({ chosen, all, onChange }: { chosen: string; all: Verdict[]; onChange: (verdict: string) => void }) {
  return (
    <div class="choices" role="group" aria-label="Action">
      {verdicts.map((one) => (
        <button key={one} type="button" class="choice" aria-pressed={chosen === one} onClick={() => onChange(chosen === one ? '' : one)}>
          <VerdictMark verdict={one} /> <b>{all.filter((other) => other === one).length}</b>
        </button>
      ))}
    </div>
  );
}

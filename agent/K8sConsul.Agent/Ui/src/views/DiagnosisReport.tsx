// The agent's diagnosis in full.
import { noticesOf, problemsOf, type Diagnosis, type Part, type Problem } from '../diagnosis';
import type { Live } from '../live';
import { count } from '../model';
import { Loaded, Notice } from '../parts/Notices';
import { SeverityMark } from '../parts/SeverityMark';

const missing = 'The diagnosis cannot be read. Your token may have expired, or a reverse proxy does not forward /v1/agent/diagnosis.';

/** `datacenter` is the one that the rest of the view shows. */
export function DiagnosisReport({ live, datacenter }: { live: Live<Diagnosis>; datacenter: string }) {
  return (
    <section class="diagnosis" aria-label="Diagnosis">
      <Loaded live={live} missing={missing}>
        {(diagnosis) => diagnosis.Datacenter !== datacenter ? (
          <Notice>
            This agent diagnoses only its own datacenter, <b>{diagnosis.Datacenter}</b>. For the diagnosis of {datacenter}, open the web UI
            of one of its agents, or run <code>consul status</code> there.
          </Notice>
        ) : (
          <>
            <p class="summary" role="status"><SeverityMark severity={diagnosis.Status} word={diagnosis.Headline} /></p>
            <Problems label="Problems" problems={problemsOf(diagnosis)} />
            <Problems label="Notices" problems={noticesOf(diagnosis)} />
            <UncheckedParts parts={diagnosis.Parts.filter((part) => part.NotChecked)} />
            {diagnosis.NotChecked && <p>Not checked: {diagnosis.NotChecked}</p>}
            <CheckedParts parts={diagnosis.Parts.filter((part) => !part.NotChecked)} />
          </>
        )}
      </Loaded>
    </section>
  );
}

function Problems({ label, problems }: { label: string; problems: Problem[] }) {
  return problems.length === 0 ? null : (
    <ul class="cards" aria-label={label}>
      {problems.map(({ Severity, Symptom, Cause, NextStep, Effects }) => (
        <li class={`finding ${Severity === 'notice' ? '' : Severity}`}>
          <h2><SeverityMark severity={Severity} /> <span>{Symptom}</span></h2>
          <dl class="terms">
            {Cause && <><dt>Cause</dt><dd>{Cause}</dd></>}
            {NextStep && <><dt>Next step</dt><dd>{NextStep}</dd></>}
            {Effects.length > 0 && <><dt>Effects</dt><dd><ul>{Effects.map((effect) => <li>{effect.Symptom}</li>)}</ul></dd></>}
          </dl>
        </li>
      ))}
    </ul>
  );
}

/** Parts with the same reason share a line, because one missing permission often hides several. */
function UncheckedParts({ parts }: { parts: Part[] }) {
  return parts.length === 0 ? null : (
    <>
      <h2>Not checked</h2>
      <dl class="terms">
        {[...Map.groupBy(parts, (part) => part.NotChecked)].map(([reason, same]) => (
          <><dt>{same.map((part) => part.Name).join(', ')}</dt><dd>{reason}</dd></>
        ))}
      </dl>
    </>
  );
}

function CheckedParts({ parts }: { parts: Part[] }) {
  return parts.length === 0 ? null : (
    <details>
      <summary>{count(parts.length, 'part')} checked</summary>
      <dl class="terms">
        {parts.map(({ Name, Status, Summary }) => <><dt>{Name}</dt><dd><SeverityMark severity={Status} /> {Summary}</dd></>)}
      </dl>
    </details>
  );
}

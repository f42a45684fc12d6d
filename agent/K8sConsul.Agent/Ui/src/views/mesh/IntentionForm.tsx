import { useEffect, useState } from 'preact/hooks';
import { apiPath, messageOf } from '../../api';
import { useLive } from '../../live';
import { DangerButton } from '../../parts/Dialog';
import { Notice } from '../../parts/Notices';
import { navigate, to, usePlace } from '../../router';
import { similarName } from '../../similarName';
import { useUnsavedEdit } from '../../unsaved';
import { DescriptionField } from '../acl/DescriptionField';
import { deleteIntention, readIntention, readLock, saveIntention, titleOf, verdictOf, type Intention, type Verdict } from './intention';
import { newPermission, PermissionFields } from './PermissionFields';
import { VerdictMark, verdicts } from './Verdict';

const explanations: Record<Verdict, string> = {
  allow: 'The source may connect.',
  deny: 'Its connections are refused.',
  l7: 'Decide for each HTTP request.',
};

export function IntentionCreator({ datacenter }: { datacenter: string }) {
  const { query } = usePlace();
  const initial: Intention = { SourceName: query.get('source') ?? '', DestinationName: query.get('destination') ?? '', Action: 'allow' };
  return <><h1>New intention</h1><Form datacenter={datacenter} initial={initial} isNew /></>;
}

export function IntentionEditor({ datacenter, names }: { datacenter: string; names: Intention }) {
  const [loaded, setLoaded] = useState<{ initial: Intention; lock: string | undefined }>();
  const [error, setError] = useState('');
  useEffect(() => {
    Promise.all([readIntention(datacenter, names), readLock(datacenter, names)]).then(
      ([initial, lock]) => (initial ? setLoaded({ initial, lock }) : setError('There is no such intention.')),
      (failure) => setError(messageOf(failure)),
    );
  }, []);
  return (
    <>
      <h1>{titleOf(names)}</h1>
      {loaded ? <Form datacenter={datacenter} {...loaded} />
        : error ? <Notice kind="error">{error}</Notice>
        : <p class="empty" aria-busy="true">Loading …</p>}
    </>
  );
}

interface FormProps {
  datacenter: string;
  initial: Intention;
  isNew?: boolean;
  /** Why it is read-only. */
  lock?: string | undefined;
}

function Form({ datacenter, initial, isNew = false, lock }: FormProps) {
  const [intention, setIntention] = useState(initial);
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState('');
  useUnsavedEdit(JSON.stringify(intention) !== JSON.stringify(initial));
  const list = to([datacenter, 'intentions']);
  const change = (part: Partial<Intention>) => setIntention((current) => ({ ...current, ...part }));
  const choose = (verdict: Verdict) =>
    change(verdict === 'l7' ? { Action: '', Permissions: intention.Permissions ?? [newPermission] } : { Action: verdict });
  const save = async () => {
    setError('');
    setBusy(true);
    try {
      await saveIntention(datacenter, intention, isNew ? undefined : initial);
      navigate(list);
    } catch (failure) {
      setError(messageOf(failure));
      setBusy(false);
    }
  };
  return (
    <form
      class="form"
      onSubmit={(event) => {
        event.preventDefault();
        void save();
      }}
    >
      {lock && <Notice>{lock}</Notice>}
      <fieldset disabled={!!lock || isBusy}>
        {isNew && <NameFields datacenter={datacenter} intention={intention} change={change} />}
        <fieldset class="picker options">
          <legend>Action</legend>
          {verdicts.map((verdict) => (
            <label key={verdict}>
              <input type="radio" name="action" checked={verdictOf(intention) === verdict} onChange={() => choose(verdict)} />
              <span><VerdictMark verdict={verdict} /><br /><span class="muted">{explanations[verdict]}</span></span>
            </label>
          ))}
        </fieldset>
        {!intention.Action && <PermissionFields all={intention.Permissions ?? []} onChange={(Permissions) => change({ Permissions })} />}
        <DescriptionField text={intention.Description ?? ''} onText={(Description) => change({ Description })} />
      </fieldset>
      {error && <p class="problem" role="alert">{error}</p>}
      <div class="actions">
        {!lock && <button type="submit" class="primary" disabled={isBusy}>{isNew ? 'Create' : 'Save'}</button>}
        <a class="button" href={list}>{lock ? 'Back' : 'Cancel'}</a>
        {!isNew && !lock && (
          <DangerButton
            label="Delete"
            question={`This deletes the intention ${titleOf(initial)}. A wildcard intention or the default policy will then decide.`}
            run={async () => {
              await deleteIntention(datacenter, initial);
              navigate(list);
            }}
          />
        )}
      </div>
    </form>
  );
}

interface NameProps {
  datacenter: string;
  intention: Intention;
  change: (part: Partial<Intention>) => void;
}

function NameFields({ datacenter, intention, change }: NameProps) {
  const services = useLive<Record<string, unknown>>(apiPath(datacenter, ['catalog', 'services']));
  const names = ['*', ...Object.keys(services.data ?? {}).filter((name) => !name.endsWith('-sidecar-proxy'))];
  return (
    <>
      <div class="pair">
        {(['Source', 'Destination'] as const).map((end) => (
          <label key={end} class="field">
            {end}
            <input
              required
              list="service-names"
              spellcheck={false}
              autocapitalize="off"
              value={intention[`${end}Name`]}
              onInput={(event) => change({ [`${end}Name`]: event.currentTarget.value.trim() })}
            />
          </label>
        ))}
      </div>
      <p class="hint">The name of a service, which need not be registered yet, or * for all services.</p>
      <div role="status">
        {services.data && (['Source', 'Destination'] as const).map((end) => {
          const name = intention[`${end}Name`];
          const similar = similarName(name, names);
          return name && name !== '*' && !Object.hasOwn(services.data!, name) && (
            <Notice key={end} kind="warning">
              No service named <b>{name}</b> is {services.hasHidden ? 'visible to your token' : `registered in ${datacenter}`}.{' '}
              {similar && <button type="button" onClick={() => change({ [`${end}Name`]: similar })}>Use {similar}</button>}
            </Notice>
          );
        })}
      </div>
      <datalist id="service-names">{names.map((name) => <option key={name} value={name} />)}</datalist>
    </>
  );
}

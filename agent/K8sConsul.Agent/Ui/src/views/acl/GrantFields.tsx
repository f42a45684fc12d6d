import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { apiPath, messageOf, read } from '../../api';
import { sortedByName } from '../../order';
import { Tags } from '../../parts/Facts';
import { useUnsavedEdit } from '../../unsaved';
import { grantLabels, nodeLabel, serviceLabel, templateLabel, type Grants, type Link, type TemplatedPolicy } from './grants';

interface Props {
  datacenter: string;
  grants: Grants;
  hasRoles?: boolean;
  change: (part: Grants) => void;
}

/** Shows and edits all rights of a token or role. */
export function GrantFields({ datacenter, grants, hasRoles, change }: Props) {
  return (
    <>
      <GrantList label="Policies" items={grants.Policies} labelOf={(link) => link.Name} onChange={(Policies) => change({ Policies })}>
        {(add) => <LinkMenu datacenter={datacenter} kind="policies" chosen={grants.Policies ?? []} onAdd={add} />}
      </GrantList>
      {hasRoles && (
        <GrantList label="Roles" items={grants.Roles} labelOf={(link) => link.Name} onChange={(Roles) => change({ Roles })}>
          {(add) => <LinkMenu datacenter={datacenter} kind="roles" chosen={grants.Roles ?? []} onAdd={add} />}
        </GrantList>
      )}
      <GrantList
        label="Service identities"
        items={grants.ServiceIdentities}
        labelOf={serviceLabel}
        onChange={(ServiceIdentities) => change({ ServiceIdentities })}
      >
        {(add) => <NameInput label="Name of a service" onAdd={(ServiceName) => add({ ServiceName })} />}
      </GrantList>
      <GrantList
        label="Node identities"
        items={grants.NodeIdentities}
        labelOf={nodeLabel}
        onChange={(NodeIdentities) => change({ NodeIdentities })}
      >
        {(add) => <NameInput label="Name of a node" onAdd={(NodeName) => add({ NodeName, Datacenter: datacenter })} />}
      </GrantList>
      <GrantList
        label="Templated policies"
        items={grants.TemplatedPolicies}
        labelOf={templateLabel}
        onChange={(TemplatedPolicies) => change({ TemplatedPolicies })}
      >
        {(add) => <TemplateMenu datacenter={datacenter} onAdd={add} />}
      </GrantList>
    </>
  );
}

/** The rights in a row of a list. */
export function GrantSummary({ grants }: { grants: Grants }) {
  return <span class="more"><Tags tags={grantLabels(grants)} most={6} /></span>;
}

interface ListProps<T> {
  label: string;
  items: T[] | null | undefined;
  labelOf: (item: T) => string;
  onChange: (items: T[]) => void;
  children: (add: (item: T) => void) => ComponentChildren;
}

function GrantList<T>({ label, items, labelOf, onChange, children }: ListProps<T>) {
  const without = (item: T) => (items ?? []).filter((other) => labelOf(other) !== labelOf(item));
  return (
    <fieldset class="picker">
      <legend>{label}</legend>
      {items?.map((item) => (
        <span key={labelOf(item)} class="tag">
          {labelOf(item)}
          <button type="button" class="bare" aria-label={`Remove ${labelOf(item)}`} onClick={() => onChange(without(item))}>×</button>
        </span>
      ))}
      {children((item) => onChange([...without(item), item]))}
    </fieldset>
  );
}

function LinkMenu({ datacenter, kind, chosen, onAdd }: { datacenter: string; kind: string; chosen: Link[]; onAdd: (link: Link) => void }) {
  const [all = [], error] = useChoices<Link[]>(datacenter, kind);
  const others = all.filter((one) => !chosen.some((link) => link.ID === one.ID));
  return <Menu label={`Add to ${kind}`} choices={others} error={error} onChoose={({ ID, Name }) => onAdd({ ID, Name })} />;
}

function TemplateMenu({ datacenter, onAdd }: { datacenter: string; onAdd: (policy: TemplatedPolicy) => void }) {
  const [templates = {}, error] = useChoices<Record<string, { Schema: string }>>(datacenter, 'templated-policies');
  // A template with a schema needs a name before it can be added.
  const [pending, setPending] = useState('');
  const add = (policy: TemplatedPolicy) => {
    onAdd(policy);
    setPending('');
  };
  return (
    <>
      <Menu
        label="Add to templated policies"
        choices={Object.entries(templates).map(([Name, { Schema }]) => ({ Name, Schema }))}
        error={error}
        onChoose={({ Name, Schema }) => (Schema ? setPending(Name) : add({ TemplateName: Name }))}
      />
      {pending && <NameInput label={`Name for ${pending}`} onAdd={(Name) => add({ TemplateName: pending, TemplateVariables: { Name } })} />}
    </>
  );
}

interface MenuProps<T> {
  label: string;
  choices: T[];
  error: string;
  onChoose: (choice: T) => void;
}

function Menu<T extends { Name: string }>({ label, choices, error, onChoose }: MenuProps<T>) {
  return (
    <>
      <select
        aria-label={label}
        value=""
        onChange={(event) => {
          const chosen = choices.find((choice) => choice.Name === event.currentTarget.value);
          if (chosen) {
            onChoose(chosen);
          }

          event.currentTarget.value = '';
        }}
      >
        <option value="">Add …</option>
        {sortedByName(choices, (choice) => choice.Name).map(({ Name }) => <option key={Name} value={Name}>{Name}</option>)}
      </select>
      {error && <span class="problem">{error}</span>}
    </>
  );
}

/** A name that was typed and not added blocks the form, which would be saved without it. */
function NameInput({ label, onAdd }: { label: string; onAdd: (name: string) => void }) {
  const [text, setText] = useState('');
  const name = text.trim();
  useUnsavedEdit(name !== '');
  const add = () => {
    onAdd(name);
    setText('');
  };
  return (
    <>
      <input
        ref={(input) => input?.setCustomValidity(name && 'Choose Add, or clear this field.')}
        aria-label={label}
        placeholder={label}
        value={text}
        onInput={(event) => setText(event.currentTarget.value)}
      />
      <button type="button" disabled={name === ''} onClick={add}>Add</button>
    </>
  );
}

function useChoices<T>(datacenter: string, kind: string): [T | undefined, string] {
  const [choices, setChoices] = useState<T>();
  const [error, setError] = useState('');
  useEffect(() => {
    read<T>(apiPath(datacenter, ['acl', kind])).then(setChoices, (failure) => setError(messageOf(failure)));
  }, [datacenter, kind]);
  return [choices, error];
}

import type { HeaderMatch, HttpMatch, Permission } from './intention';

export const newPermission: Permission = { Action: 'allow', HTTP: { PathPrefix: '/' } };

const methods = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS', 'CONNECT', 'TRACE'];
const actions = { allow: 'Allow', deny: 'Deny' };
const pathOperators = { PathPrefix: 'path starts with', PathExact: 'path is', PathRegex: 'path matches regex' };
const headerOperators = { Exact: 'is', Prefix: 'starts with', Suffix: 'ends with', Contains: 'contains', Regex: 'matches regex' };

export function PermissionFields({ all, onChange }: { all: Permission[]; onChange: (all: Permission[]) => void }) {
  const moveUp = (at: number) => onChange([...all.slice(0, at - 1), all[at]!, all[at - 1]!, ...all.slice(at + 1)]);
  return (
    <>
      <p class="muted">
        The first permission that matches a request decides; without a match, the default policy does. The destination's protocol must be
        http, http2 or grpc.
      </p>
      {all.map((permission, at) => (
        <fieldset key={at} class="permission" aria-label={`Permission ${at + 1}`}>
          <div class="line">
            <b class="grow">Permission {at + 1}</b>
            {at > 0 && <button type="button" onClick={() => moveUp(at)}>Move up</button>}
            {all.length > 1 && <button type="button" onClick={() => onChange(replaced(all, at))}>Remove</button>}
          </div>
          <MatchFields permission={permission} onChange={(next) => onChange(replaced(all, at, next))} />
        </fieldset>
      ))}
      <p><button type="button" onClick={() => onChange([...all, newPermission])}>Add permission</button></p>
    </>
  );
}

function MatchFields({ permission, onChange }: { permission: Permission; onChange: (permission: Permission) => void }) {
  const http = permission.HTTP ?? {};
  const { Methods = [], Header = [] } = http;
  const operator = operatorOf(http, pathOperators);
  const path = operator ? http[operator]! : '/';
  const change = (HTTP: HttpMatch) => onChange({ ...permission, HTTP });
  return (
    <>
      <div class="line">
        <Menu label="Effect" options={actions} value={permission.Action} onChange={(Action) => onChange({ ...permission, Action })} />
        <Menu
          label="Path match"
          options={{ ...pathOperators, any: 'any path' }}
          value={operator ?? 'any'}
          onChange={(next) => change({ Methods, Header, ...(next === 'any' ? {} : { [next]: path }) })}
        />
        {operator && <Text label="Path" value={path} onChange={(next) => change({ ...http, [operator]: next })} />}
      </div>
      <div class="line" role="group" aria-label="Methods">
        <span class="muted methods">{Methods.length > 0 ? 'Only' : 'Any method'}</span>
        {methods.map((method) => (
          <Flag
            key={method}
            label={method}
            value={Methods.includes(method)}
            onChange={(isOn) => change({ ...http, Methods: isOn ? [...Methods, method] : Methods.filter((other) => other !== method) })}
          />
        ))}
      </div>
      {Header.map((header, at) => (
        <HeaderFields key={at} header={header} onChange={(next) => change({ ...http, Header: replaced(Header, at, next) })} />
      ))}
      <div class="line">
        <button type="button" onClick={() => change({ ...http, Header: [...Header, { Name: '', Exact: '' }] })}>Add header</button>
      </div>
    </>
  );
}

function HeaderFields({ header, onChange }: { header: HeaderMatch; onChange: (header?: HeaderMatch) => void }) {
  const { Name, Invert = false, IgnoreCase = false } = header;
  const operator = operatorOf(header, headerOperators);
  const value = operator ? header[operator]! : '';
  return (
    <div class="line">
      <Text label="Header name" value={Name} onChange={(next) => onChange({ ...header, Name: next })} />
      <Menu
        label="Header match"
        options={{ ...headerOperators, Present: 'is present' }}
        value={operator ?? 'Present'}
        onChange={(next) => onChange(next === 'Present'
          ? { Name, Invert, Present: true }
          : { Name, Invert, IgnoreCase: IgnoreCase && next !== 'Regex', [next]: value })}
      />
      {operator && <Text label="Header value" value={value} onChange={(next) => onChange({ ...header, [operator]: next })} />}
      {operator && operator !== 'Regex' && (
        <Flag label="Ignore case" value={IgnoreCase} onChange={(isOn) => onChange({ ...header, IgnoreCase: isOn })} />
      )}
      <Flag label="Invert" value={Invert} onChange={(isOn) => onChange({ ...header, Invert: isOn })} />
      <button type="button" aria-label={`Remove header ${Name}`} onClick={() => onChange()}>×</button>
    </div>
  );
}

interface ControlProps<T> {
  label: string;
  value: T;
  onChange: (value: T) => void;
}

function Menu<T extends string>({ label, options, value, onChange }: ControlProps<T> & { options: Record<T, string> }) {
  return (
    <select aria-label={label} value={value} onChange={(event) => onChange(event.currentTarget.value as T)}>
      {Object.entries<string>(options).map(([key, text]) => <option key={key} value={key}>{text}</option>)}
    </select>
  );
}

/** Required, because the API reads an empty value as no condition. */
function Text({ label, value, onChange }: ControlProps<string>) {
  return (
    <input
      required
      class="grow"
      aria-label={label}
      placeholder={label}
      spellcheck={false}
      autocapitalize="off"
      value={value}
      onInput={(event) => onChange(event.currentTarget.value)}
    />
  );
}

function Flag({ label, value, onChange }: ControlProps<boolean>) {
  return (
    <label class="flag"><input type="checkbox" checked={value} onChange={(event) => onChange(event.currentTarget.checked)} />{label}</label>
  );
}

function operatorOf<T extends string>(match: Partial<Record<NoInfer<T>, string>>, operators: Record<T, string>): T | undefined {
  return (Object.keys(operators) as T[]).find((operator) => match[operator] !== undefined);
}

/** Without an item, the one at this position is removed. */
function replaced<T>(all: T[], at: number, item?: T): T[] {
  return [...all.slice(0, at), ...(item ? [item] : []), ...all.slice(at + 1)];
}

// Auth methods and their binding rules, read-only.
import { apiPath } from '../../api';
import { useLive } from '../../live';
import { sortedByName } from '../../order';
import { Facts } from '../../parts/Facts';
import { JsonBlock } from '../../parts/JsonBlock';
import { Loaded } from '../../parts/Notices';
import { Table } from '../../parts/Table';
import { to } from '../../router';

interface AuthMethod {
  Name: string;
  Type: string;
  Description?: string;
  MaxTokenTTL?: string;
  TokenLocality?: string;
  Config?: Record<string, unknown>;
}

interface BindingRule {
  ID: string;
  Description?: string;
  Selector?: string;
  BindType: string;
  BindName: string;
}

export function AuthMethods({ datacenter }: { datacenter: string }) {
  const live = useLive<AuthMethod[]>(apiPath(datacenter, ['acl', 'auth-methods']));
  return (
    <>
      <h1>Auth methods</h1>
      <Loaded live={live} missing="The servers' release has no auth methods." needs="acl:read">
        {(methods) => methods.length === 0 ? <p class="empty">There are no auth methods. Add one with <code>consul acl auth-method create</code>.</p> : (
          <Table label="Auth methods" columns={['Name', 'Type', 'Description']}>
            {sortedByName(methods, (method) => method.Name).map(({ Name, Type, Description }) => (
              <tr key={Name}>
                <th scope="row"><a href={to([datacenter, 'acls', 'auth-methods', Name])}>{Name}</a></th>
                <td>{Type}</td>
                <td>{Description}</td>
              </tr>
            ))}
          </Table>
        )}
      </Loaded>
    </>
  );
}

export function AuthMethodView({ datacenter, name }: { datacenter: string; name: string }) {
  const live = useLive<AuthMethod>(apiPath(datacenter, ['acl', 'auth-method', name]));
  return (
    <>
      <h1>{name}</h1>
      <Loaded live={live} missing="There is no such auth method." needs="acl:read">
        {({ Type, Description, MaxTokenTTL, TokenLocality, Config }) => (
          <>
            <Facts of={{ Type, Description, 'Token lifetime': MaxTokenTTL, 'Token locality': TokenLocality || 'local' }} />
            <h2>Binding rules</h2>
            <BindingRules datacenter={datacenter} method={name} />
            {/* Closed at first, because it can hold the credentials of a service account. */}
            <details><summary>Configuration</summary><JsonBlock label="Configuration" value={Config ?? {}} /></details>
          </>
        )}
      </Loaded>
    </>
  );
}

function BindingRules({ datacenter, method }: { datacenter: string; method: string }) {
  const live = useLive<BindingRule[]>(apiPath(datacenter, ['acl', 'binding-rules'], { authmethod: method }));
  return (
    <Loaded live={live} missing="">
      {(rules) => rules.length === 0 ? <p class="empty">This method has no binding rules, so every login is refused.</p> : (
        <Table label="Binding rules" columns={['Selector', 'Grants', 'Description']}>
          {rules.map((rule) => (
            <tr key={rule.ID}>
              <td>{rule.Selector ? <code>{rule.Selector}</code> : 'Every login'}</td>
              <td>{rule.BindType} <code>{rule.BindName}</code></td>
              <td>{rule.Description}</td>
            </tr>
          ))}
        </Table>
      )}
    </Loaded>
  );
}

import { Facts } from '../../parts/Facts';
import { currentToken } from '../../token';
import { AclForm } from './AclForm';
import { AclList } from './AclList';
import { DescriptionField } from './DescriptionField';
import { GrantFields, GrantSummary } from './GrantFields';
import { grantLabels, type Grants } from './grants';

interface Token extends Grants {
  AccessorID?: string;
  SecretID?: string;
  Description: string;
  Local?: boolean;
  CreateTime?: string;
  ExpirationTime?: string;
  ExpirationTTL?: string;
  AuthMethod?: string;
}

const empty: Token = { Description: '' };
const anonymous = '00000000-0000-0000-0000-000000000002';

export function Tokens({ datacenter, id }: { datacenter: string; id: string | undefined }) {
  return id === undefined ? (
    <AclList<Token>
      datacenter={datacenter}
      kind="tokens"
      one="token"
      title="Tokens"
      idOf={(token) => token.AccessorID ?? ''}
      nameOf={titleOf}
      textOf={(token) => grantLabels(token).join(' ')}
    >
      {(token) => (
        <>
          {token.Description ? <GrantSummary grants={token} /> : <span class="more">No description</span>}
          <span class="figures">
            {token.AccessorID === currentToken()?.AccessorID && <b>Yours</b>}
            {token.Local && <span class="muted">Only {datacenter}</span>}
            {!token.Description && <code class="muted">{token.AccessorID?.slice(0, 8)}</code>}
          </span>
        </>
      )}
    </AclList>
  ) : (
    <AclForm<Token> key={id} datacenter={datacenter} kind="tokens" one="token" id={id} empty={empty} idOf={(token) => token.AccessorID ?? ''} titleOf={titleOf}>
      {(token, change, isNew) => (
        <>
          {!isNew && (
            <Facts
              of={{
                'Accessor ID': <code>{token.AccessorID}</code>,
                'Secret ID': token.SecretID && token.AccessorID !== anonymous && <details><summary>Show</summary><code>{token.SecretID}</code></details>,
                Created: timeOf(token.CreateTime),
                Expires: timeOf(token.ExpirationTime),
                'Auth method': token.AuthMethod,
                Valid: token.Local ? `only in ${datacenter}` : undefined,
              }}
            />
          )}
          <DescriptionField text={token.Description} onText={(Description) => change({ Description })} />
          <GrantFields datacenter={datacenter} grants={token} hasRoles change={change} />
          {isNew && (
            <>
              <label class="field">
                Expires after
                <input
                  placeholder="Never, or a duration such as 24h"
                  pattern="([0-9]+(\.[0-9]+)?(s|m|h))+"
                  title="Such as 30m or 24h"
                  value={token.ExpirationTTL ?? ''}
                  onInput={(event) => change({ ExpirationTTL: event.currentTarget.value })}
                />
              </label>
              <label class="field">
                <input type="checkbox" checked={token.Local ?? false} onChange={(event) => change({ Local: event.currentTarget.checked })} /> Valid only in {datacenter}
              </label>
            </>
          )}
        </>
      )}
    </AclForm>
  );
}

/** A token without a description is known by what it grants. */
function titleOf(token: Token): string {
  return token.Description || grantLabels(token).join(', ') || 'Token without grants';
}

/** Go's zero time stands for none. */
function timeOf(text: string | undefined): string | undefined {
  return text && !text.startsWith('0001-') ? new Date(text).toLocaleString() : undefined;
}

import { useLive } from '../live';
import { Facts, Tags } from '../parts/Facts';
import { Loaded } from '../parts/Notices';
import { ThemeSwitch } from '../parts/ThemeSwitch';
import { currentToken } from '../token';
import { grantLabels, type Grants } from './acl/grants';

interface OwnToken extends Grants {
  AccessorID: string;
  Description: string;
  ExpirationTime?: string;
}

/** What this browser remembers: the token and the theme. */
export function Settings() {
  const live = useLive<OwnToken>(currentToken() ? '/v1/acl/token/self?' : null);
  return (
    <>
      <h1>Settings</h1>
      <h2>Token in use</h2>
      {!currentToken() ? <p>You are not logged in. Requests use the agent's default token, or the anonymous token if the agent has none.</p> : (
        <Loaded live={live} missing="Your token has expired or was deleted.">
          {(token) => (
            <Facts
              of={{
                Description: token.Description,
                'Accessor ID': <code>{token.AccessorID}</code>,
                Grants: grantLabels(token).length > 0 ? <Tags tags={grantLabels(token)} /> : 'None',
                Expires: token.ExpirationTime && !token.ExpirationTime.startsWith('0001-') ? new Date(token.ExpirationTime).toLocaleString() : 'Never',
              }}
            />
          )}
        </Loaded>
      )}
      <h2>Appearance</h2>
      <ThemeSwitch />
    </>
  );
}

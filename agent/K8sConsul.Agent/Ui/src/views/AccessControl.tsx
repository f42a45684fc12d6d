import { NotFound } from '../parts/Notices';
import { to } from '../router';
import { AuthMethods, AuthMethodView } from './acl/AuthMethods';
import { Policies } from './acl/Policies';
import { Roles } from './acl/Roles';
import { Tokens } from './acl/Tokens';

const kinds: Record<string, string> = { tokens: 'Tokens', policies: 'Policies', roles: 'Roles', 'auth-methods': 'Auth methods' };

export function AccessControl({ datacenter, parts }: { datacenter: string; parts: string[] }) {
  const [kind = 'tokens', id] = parts;
  return (
    <>
      <nav class="tabs" aria-label="Access control">
        {Object.entries(kinds).map(([name, title]) => (
          <a key={name} href={to([datacenter, 'acls', name])} aria-current={kind === name ? 'page' : undefined}>{title}</a>
        ))}
      </nav>
      {kind === 'tokens' ? <Tokens datacenter={datacenter} id={id} />
        : kind === 'policies' ? <Policies datacenter={datacenter} id={id} />
        : kind === 'roles' ? <Roles datacenter={datacenter} id={id} />
        : kind !== 'auth-methods' ? <NotFound />
        : id ? <AuthMethodView datacenter={datacenter} name={id} />
        : <AuthMethods datacenter={datacenter} />}
    </>
  );
}

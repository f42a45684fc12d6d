import { AclForm } from './AclForm';
import { AclList } from './AclList';
import { DescriptionField } from './DescriptionField';
import { GrantFields, GrantSummary } from './GrantFields';
import { grantLabels, type Grants } from './grants';

interface Role extends Grants {
  ID?: string;
  Name: string;
  Description: string;
}

const empty: Role = { Name: '', Description: '' };

export function Roles({ datacenter, id }: { datacenter: string; id: string | undefined }) {
  return id === undefined ? (
    <AclList<Role>
      datacenter={datacenter}
      kind="roles"
      one="role"
      title="Roles"
      idOf={(role) => role.ID ?? ''}
      nameOf={(role) => role.Name}
      textOf={(role) => [role.Description, ...grantLabels(role)].join(' ')}
    >
      {(role) => <GrantSummary grants={role} />}
    </AclList>
  ) : (
    <AclForm<Role> key={id} datacenter={datacenter} kind="roles" one="role" id={id} empty={empty} idOf={(role) => role.ID ?? ''} titleOf={(role) => role.Name}>
      {(role, change) => (
        <>
          <label class="field">
            Name
            <input required pattern="[A-Za-z0-9_\-]+" title="Letters, digits, hyphens and underscores" spellcheck={false} value={role.Name} onInput={(event) => change({ Name: event.currentTarget.value })} />
          </label>
          <DescriptionField text={role.Description} onText={(Description) => change({ Description })} />
          <GrantFields datacenter={datacenter} grants={role} change={change} />
        </>
      )}
    </AclForm>
  );
}

import { CodeEditor } from '../../parts/CodeEditor';
import { AclForm } from './AclForm';
import { AclList } from './AclList';
import { DescriptionField } from './DescriptionField';

interface Policy {
  ID?: string;
  Name: string;
  Description: string;
  Rules?: string;
  Datacenters?: string[] | null;
}

const empty: Policy = { Name: '', Description: '', Rules: '' };
const management = '00000000-0000-0000-0000-000000000001';

export function Policies({ datacenter, id }: { datacenter: string; id: string | undefined }) {
  return id === undefined ? (
    <AclList<Policy> datacenter={datacenter} kind="policies" one="policy" title="Policies" idOf={(policy) => policy.ID ?? ''} nameOf={(policy) => policy.Name} textOf={(policy) => policy.Description}>
      {(policy) => <span class="more">{policy.Description}</span>}
    </AclList>
  ) : (
    <AclForm<Policy>
      key={id}
      datacenter={datacenter}
      kind="policies"
      one="policy"
      id={id}
      empty={empty}
      idOf={(policy) => policy.ID ?? ''}
      titleOf={(policy) => policy.Name}
      lockedBecause={(policy) => (policy.ID === management ? 'This policy allows everything. It is built in and cannot be changed.' : undefined)}
    >
      {(policy, change) => (
        <>
          <label class="field">
            Name
            <input required pattern="[A-Za-z0-9_\-]+" title="Letters, digits, hyphens and underscores" spellcheck={false} value={policy.Name} onInput={(event) => change({ Name: event.currentTarget.value })} />
          </label>
          <DescriptionField text={policy.Description} onText={(Description) => change({ Description })} />
          <div class="field">
            Rules (HCL or JSON)
            <CodeEditor
              label="Rules (HCL or JSON)"
              isReadOnly={policy.ID === management}
              placeholder={'service_prefix "" {\n  policy = "read"\n}'}
              text={policy.Rules ?? ''}
              format={policy.Rules?.trimStart().startsWith('{') ? 'json' : 'hcl'}
              onText={(Rules) => change({ Rules })}
            />
          </div>
          <label class="field">
            Valid in datacenters
            <input
              placeholder="All"
              spellcheck={false}
              defaultValue={(policy.Datacenters ?? []).join(' ')}
              onInput={(event) => change({ Datacenters: event.currentTarget.value.split(/[\s,]+/).filter(Boolean) })}
            />
          </label>
        </>
      )}
    </AclForm>
  );
}

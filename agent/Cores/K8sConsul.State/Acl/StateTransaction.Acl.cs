using K8sConsul.State.Acl;

namespace K8sConsul.State.Transactions;

internal sealed partial class StateTransaction
{
    /// <returns>False when another record has the secret or the name, which no two share.</returns>
    public bool AclSet<T>(Table<T> table, T record)
        where T : AclRecord
    {
        T? present = Get(table, table.KeyOf(record));
        foreach (Lookup<T> lookup in table.Lookups)
        {
            if (Get(lookup, lookup.KeyOf(record)) is { } other && !ReferenceEquals(other, present))
            {
                return false;
            }
        }

        Set(table, record with { CreateIndex = present?.CreateIndex ?? _index, ModifyIndex = _index });
        Touch(table);
        return true;
    }

    /// <summary>Links to the record stay, and grant nothing.</summary>
    public void AclDelete<T>(Table<T> table, string id)
        where T : AclRecord
    {
        if (Remove(table, new(id)) is not { } removed)
        {
            return;
        }

        Touch(table);
        if (removed is AuthMethodRecord method)
        {
            EndWith(method);
        }
    }

    /// <returns>Why the cluster cannot be bootstrapped (again), in Consul's words, or null.</returns>
    public string? AclBootstrap(TokenRecord token, ulong resetIndex)
    {
        if (Get(Schema.Indexes, new(IndexNames.AclBootstrap)) is { } earlier && earlier.Value != resetIndex)
        {
            return resetIndex == 0 ? "ACL bootstrap no longer allowed" : "Invalid ACL bootstrap reset index";
        }

        if (AclKind.Of(token).StoreIn(this, token) is { } refused)
        {
            return refused;
        }

        Touch(IndexNames.AclBootstrap);
        return null;
    }

    /// <summary>What a method vouched for ends with it.</summary>
    private void EndWith(AuthMethodRecord method)
    {
        foreach (BindingRuleRecord rule in Scan(Schema.BindingRules).Where(rule => IsMethod(rule.AuthMethod)))
        {
            AclDelete(Schema.BindingRules, rule.Id);
        }

        foreach (TokenRecord token in Scan(Schema.Tokens).Where(token => IsMethod(token.AuthMethod)))
        {
            AclDelete(Schema.Tokens, token.AccessorId);
        }

        bool IsMethod(string name) => string.Equals(name, method.Name, StringComparison.OrdinalIgnoreCase);
    }
}

using K8sConsul.State.Records;

namespace K8sConsul.State.Transactions;

internal sealed partial class StateTransaction
{
    public void AgentCaSet(AgentCaRecord authority)
    {
        ulong created = Get(Schema.AgentCas, new(authority.Id))?.CreateIndex ?? _index;
        Set(Schema.AgentCas, authority with { CreateIndex = created, ModifyIndex = _index });
        Touch(Schema.AgentCas);
    }

    /// <summary>A configuration with a modify index is the stored one, and keeps that index.</summary>
    /// <returns>False when the CA has changed since <paramref name="expectedIndex"/>.</returns>
    public bool CaSet(CaRecords records, ulong expectedIndex)
    {
        if (Math.Max(CaIndexValue(Schema.AgentCas.Name), CaIndexValue(Schema.Ca.Roots.Name)) != expectedIndex)
        {
            return false;
        }

        if (records.Configuration is { } config)
        {
            Set(Schema.Ca.Configuration, config with { CreateIndex = OrNow(config.CreateIndex), ModifyIndex = OrNow(config.ModifyIndex) });
        }

        RemovePrefix(Schema.Ca.Roots, default);
        foreach (CaRootRecord root in records.Roots)
        {
            Set(Schema.Ca.Roots, root with { CreateIndex = OrNow(root.CreateIndex), ModifyIndex = _index });
        }

        RemovePrefix(Schema.AgentCas, default);
        foreach (AgentCaRecord key in records.Keys)
        {
            Set(Schema.AgentCas, key with { CreateIndex = OrNow(key.CreateIndex), ModifyIndex = _index });
        }

        Touch(Schema.Ca.Roots);
        Touch(Schema.AgentCas);
        return true;

        ulong OrNow(ulong index) => index == 0 ? _index : index;
    }

    public bool CaReserveSerial(ulong serial)
    {
        if (serial <= CaIndexValue(CaTables.SerialIndex))
        {
            return false;
        }

        Set(Schema.Indexes, new IndexRecord(CaTables.SerialIndex, serial));
        return true;
    }

    private ulong CaIndexValue(string name) => Get(Schema.Indexes, new(name))?.Value ?? 0;
}

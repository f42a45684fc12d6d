using K8sConsul.State.Records;

namespace K8sConsul.State.Transactions;

internal sealed partial class StateTransaction
{
    /// <returns>False when another one is stored than the caller knew.</returns>
    public bool PeeringSet(PeeringRecord peering, ulong expectedIndex)
    {
        PeeringRecord? present = Get(Schema.Peerings, new(peering.Name));
        if ((present?.ModifyIndex ?? 0) != expectedIndex)
        {
            return false;
        }

        Set(Schema.Peerings, peering with { CreateIndex = present?.CreateIndex ?? _index, ModifyIndex = _index });
        Touch(Schema.Peerings);
        return true;
    }

    /// <returns>False when there was none.</returns>
    public bool PeeringDelete(string name)
    {
        if (Remove(Schema.Peerings, new(name)) is null)
        {
            return false;
        }

        Touch(Schema.Peerings);
        return true;
    }
}

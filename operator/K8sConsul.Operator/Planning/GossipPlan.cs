namespace K8sConsul.Operator.Planning;

/// <summary>The keys of a cluster's gossip, as the Secret and the members have them.</summary>
/// <param name="Key">With which new pods start.</param>
/// <param name="Next">The key that is being introduced. Null: no rotation is under way.</param>
/// <param name="Former">The key that is being taken away, once new pods start with the next one.</param>
/// <param name="Members">How many members there are.</param>
/// <param name="Installed">By key: how many members know it.</param>
/// <param name="Primary">By key: how many members encrypt with it.</param>
public sealed record GossipKeys(
    string Key,
    string? Next,
    string? Former,
    int Members,
    IReadOnlyDictionary<string, int> Installed,
    IReadOnlyDictionary<string, int> Primary);

public enum GossipStep
{
    None,

    /// <summary>Make a key and store it as the next one.</summary>
    Begin,

    /// <summary>Let every member know the next key.</summary>
    Install,

    /// <summary>Let every member encrypt with it.</summary>
    Use,

    /// <summary>Let new pods start with it.</summary>
    Store,

    /// <summary>Let every member forget the former key.</summary>
    Remove,

    /// <summary>Forget the rotation.</summary>
    Finish,
}

/// <summary>
/// Changes the key without a restart of the servers. At each point every member knows the key that any other encrypts with, so a failure anywhere
/// leaves a pool that works. A pod that starts between <see cref="GossipStep.Use"/> and <see cref="GossipStep.Store"/> has the former key alone
/// and cannot join: it is restarted when the next key is stored.
/// </summary>
public static class GossipPlan
{
    public static GossipStep Next(bool isWanted, GossipKeys keys)
    {
        if (keys.Next is not { } next)
        {
            return isWanted ? GossipStep.Begin : GossipStep.None;
        }

        if (keys.Installed.GetValueOrDefault(next) < keys.Members)
        {
            return GossipStep.Install;
        }

        if (keys.Primary.GetValueOrDefault(next) < keys.Members)
        {
            return GossipStep.Use;
        }

        if (keys.Key != next)
        {
            return GossipStep.Store;
        }

        return keys.Former is { } former && keys.Installed.GetValueOrDefault(former) > 0 ? GossipStep.Remove : GossipStep.Finish;
    }
}

namespace K8sConsul.Clustering.Sync;

/// <summary>
/// What the servers have refused, with their reasons. A refusal concerns one service, check or removal, so it does not fail its sync.
/// Only the owner of the syncs uses it, and it is not thread-safe.
/// </summary>
internal sealed class SyncRefusals
{
    /// <summary>An ID or an error may quote megabytes.</summary>
    private const int TextLengthMax = 512;

    private readonly Dictionary<(SyncWrite Write, string Id), string> _errors = [];
    private bool _hasNew;

    /// <summary>Why the servers refused the last read of the node, or null.</summary>
    public string? ReadError { get; set; }

    public bool IsEmpty => _errors.Count == 0 && ReadError is null;

    public static string Shorten(string text) =>
        text.Length > TextLengthMax ? string.Concat(text.AsSpan(0, TextLengthMax), "...") : text;

    public bool Contains(SyncWrite write, string id) => _errors.ContainsKey((write, id));

    /// <returns>Whether the last attempt was not refused.</returns>
    public bool Add(SyncWrite write, string id, string error)
    {
        bool isNew = !Contains(write, id);
        _errors[(write, id)] = Shorten(error);
        _hasNew |= isNew;
        return isNew;
    }

    public void Remove(SyncWrite write, string id) => _errors.Remove((write, id));

    /// <summary>Whether <see cref="Add"/> has returned true since the last call.</summary>
    public bool TakeHasNew()
    {
        bool hasNew = _hasNew;
        _hasNew = false;
        return hasNew;
    }

    /// <summary>Forgets the refusals of what the agent no longer has to write.</summary>
    public void Prune(LocalSnapshot local)
    {
        foreach ((SyncWrite write, string id) in _errors.Keys)
        {
            bool isWanted = write switch
            {
                SyncWrite.Service => local.Services.ContainsKey(id),
                SyncWrite.Check => local.Checks.ContainsKey(id),
                SyncWrite.ServiceRemoval => local.DeletedServices.Contains(id),
                SyncWrite.CheckRemoval => local.DeletedChecks.ContainsKey(id),
                _ => true,
            };
            if (!isWanted)
            {
                Remove(write, id);
            }
        }
    }

    /// <summary>Names the first refusal and counts the others; null if there is none. A service comes before its checks.</summary>
    public string? Describe()
    {
        if (_errors.Count == 0)
        {
            return ReadError is null ? null : $"the servers refuse the read of the node: {Shorten(ReadError)}";
        }

        (SyncWrite write, string id) = _errors.Keys
            .OrderBy(static key => key.Write)
            .ThenBy(static key => key.Id, StringComparer.Ordinal)
            .First();
        string others = _errors.Count > 1 ? FormattableString.Invariant($" and {_errors.Count - 1} more") : string.Empty;
        return $"the servers refuse {write.Describe(Shorten(id))}{others}: {_errors[(write, id)]}";
    }
}

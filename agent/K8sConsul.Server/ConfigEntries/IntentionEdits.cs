using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.State;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.ConfigEntries;

/// <summary>Turns a change of one intention into changes of service-intentions entries, and authorizes each entry that it reads.</summary>
internal sealed class IntentionEdits(StateSnapshot state, Authorizer authorizer)
{
    private readonly SortedDictionary<string, ServiceIntentionsEntry> _edited = new(StringComparer.Ordinal);

    /// <summary>An entry is deleted with its last source.</summary>
    public IReadOnlyList<ConfigEntryChange> Changes =>
        [.. _edited.Values.Select(static entry => new ConfigEntryChange(entry.Normalize(), IsDeletion: entry.Sources.Count == 0))];

    public void Add(Intention intention)
    {
        ServiceIntentionsEntry entry = Open(intention.DestinationName);
        if (IntentionKey.Of(intention).FindIn(entry) is { } duplicate)
        {
            throw ApiRefusedException.Failed($"duplicate intention found: {duplicate.Describe()}");
        }

        Store(entry with { Sources = [.. entry.Sources, intention.ToSource()] });
    }

    /// <summary>Adds an intention without an ID, or replaces the one with its source and destination.</summary>
    public void Upsert(Intention intention)
    {
        ServiceIntentionsEntry entry = Open(intention.DestinationName);
        var key = IntentionKey.Of(intention);
        Intention? present = key.FindIn(entry);

        // Metadata belongs to the entry. A client may send back what it has read.
        if (intention.Meta.Except(present?.Meta ?? entry.Meta).Any())
        {
            throw ApiRefusedException.Failed("Meta must not be specified, or should be unchanged during an update.");
        }

        IntentionSource source = intention.ToSource();
        Store(entry with
        {
            Sources = present is null ? [.. entry.Sources, source] : [.. entry.Sources.Select(other => key.Names(other) ? source : other)],
        });
    }

    public void Remove(IntentionKey key) => Remove(key.Destination, key.Names);

    /// <param name="verb">Names the operation in the error for an unknown ID.</param>
    /// <returns>The intention that was removed.</returns>
    public Intention RemoveById(string id, string verb)
    {
        Intention stored = state.IntentionById(id).Intention
            ?? throw ApiRefusedException.Failed($"Cannot {verb} non-existent intention: '{id}'");
        Remove(stored.DestinationName, source => source.LegacyId == stored.Id);
        return stored;
    }

    private void Store(ServiceIntentionsEntry entry) =>
        _edited[entry.Name] = entry.Validate() is { } error ? throw ApiRefusedException.Failed(error) : entry;

    /// <summary>Does not validate, so that sources can be removed from an imported entry that could not be written.</summary>
    private void Remove(string destination, Func<IntentionSource, bool> isMeant)
    {
        ServiceIntentionsEntry entry = Open(destination);
        _edited[destination] = entry with { Sources = [.. entry.Sources.Where(source => !isMeant(source))] };
    }

    private ServiceIntentionsEntry Open(string destination)
    {
        authorizer.DemandIntentions(AclAccess.Write, destination);
        return _edited.GetValueOrDefault(destination) ?? state.ServiceIntentions(destination) ?? new() { Name = destination };
    }
}

using K8sConsul.Acl;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Server.Kv;
using K8sConsul.State;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;

namespace K8sConsul.Server.KvChanges;

/// <summary>
/// What brings a caller's copy of a prefix from its cursor to one version of the state: the changes to the keys that it has, and the next
/// page of those that it lacks. So the last page completes a consistent copy, and the server keeps no old version for it.
/// </summary>
internal sealed class KvChangeSet
{
    private readonly List<KvRecord> _entries = [];
    private readonly List<string> _deleted = [];
    private readonly Authorizer _rights;

    /// <summary>The last key of the page, if another page follows.</summary>
    private string? _position;

    public KvChangeSet(StateSnapshot state, KvChangeQuery query, Authorizer rights)
    {
        _rights = rights;
        Query = query;
        Index = state.AppliedIndex;
        if (query.Since is not { } since || since.Index < state.KvJournalFloor || since.Index > Index)
        {
            IsFull = true;
            AddPage(state.KvEntries(query.Prefix));
            return;
        }

        AddChanges(state, since);
        if (since.Position is { } position)
        {
            AddPage(state.KvEntriesAfter(query.Prefix, position, skipsBelow: false));
        }
    }

    public KvChangeQuery Query { get; }

    public ulong Index { get; }

    /// <summary>Whether the caller must discard its copy.</summary>
    public bool IsFull { get; }

    /// <summary>Whether the page has left out a hidden key. The change of a hidden key is not reported.</summary>
    public bool IsFilteredByAcls { get; private set; }

    /// <summary>Whether the caller's copy was complete, and stays as it is.</summary>
    public bool IsEmpty => !IsFull && Query.Since?.Position is null && _entries.Count == 0 && _deleted.Count == 0;

    public void Write(GoJsonWriter json)
    {
        json.BeginObject();
        json.Name("Cursor"u8);
        json.String(new KvCursor(Index, _position).Format(Query.Scope, Query.Prefix));
        json.Name("Index"u8);
        json.Number(Index);
        json.Name("Full"u8);
        json.Bool(IsFull);
        json.Name("More"u8);
        json.Bool(_position is not null);
        json.Name("Entries"u8);
        RecordJson.WriteList(json, _entries, RecordJson.WriteKv);
        json.Name("Deleted"u8);
        RecordJson.WriteList(json, _deleted, static (json, name) => json.String(name));
        json.EndObject();
    }

    private void AddChanges(StateSnapshot state, KvCursor since)
    {
        foreach (string name in state.KvNamesChanged(Query.Prefix, since.Index))
        {
            if (since.Position is { } position && Utf8Text.Compare(name, position) > 0)
            {
                // The pages bring this key and all later ones.
                return;
            }

            if (!Sees(name))
            {
                continue;
            }

            if (state.KvGet(name).Entry is { } entry)
            {
                _entries.Add(entry);
            }
            else
            {
                _deleted.Add(name);
            }
        }
    }

    private void AddPage(RadixRange<KvRecord> entries)
    {
        int count = 0;
        long bytes = 0;
        foreach (KvRecord entry in entries)
        {
            if (!Sees(entry.Key))
            {
                IsFilteredByAcls = true;
                continue;
            }

            if ((count >= Query.Limit || bytes >= PageLimit.BytesMax) && KvCursor.CanHold(Query.Prefix, _entries[^1].Key))
            {
                _position = _entries[^1].Key;
                return;
            }

            _entries.Add(entry);
            count++;
            bytes += entry.Key.Length + entry.Value.Length;
        }
    }

    private bool Sees(string key) => _rights.May(AclAccess.Read, AclResource.Key, key);
}

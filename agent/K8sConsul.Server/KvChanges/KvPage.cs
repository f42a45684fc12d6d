using K8sConsul.Acl;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Kv;
using K8sConsul.Server.KvHistory;
using K8sConsul.State;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;

namespace K8sConsul.Server.KvChanges;

/// <summary>One page of the keys and folders under a prefix. It costs what it holds, plus the hidden keys that it passes.</summary>
/// <param name="separator">Empty if no name is cut.</param>
/// <param name="hasEntries">False if the caller wants only names.</param>
internal sealed class KvPage(string prefix, string separator, int limit, bool hasEntries)
{
    /// <summary>About what fits beside a name in one row of a list.</summary>
    private const int ShortValueBytesMax = 100;

    private readonly List<string> _names = [];
    private readonly List<KvRecord> _entries = [];
    private readonly List<KeyDetailsJson> _details = [];
    private readonly List<KvRecord> _shortValues = [];
    private long _bytes;
    private bool _hasMore;

    /// <summary>Whether the caller also wants the lock, the deadline and the last change of each key, and the short values.</summary>
    public bool HasDetails { get; init; }

    public bool IsFilteredByAcls { get; private set; }

    /// <param name="after">The last name of the page before; empty for the first page.</param>
    public void Fill(StateSnapshot state, Authorizer rights, string after)
    {
        string? folder = after.StartsWith(prefix, StringComparison.Ordinal) ? FolderOf(after) : null;
        RadixRange<KvRecord> rest = state.KvEntriesAfter(prefix, folder ?? after, skipsBelow: folder is not null);
        while (AddUpToFolder(state, rest, rights) is { } next)
        {
            rest = state.KvEntriesAfter(prefix, next, skipsBelow: true);
        }
    }

    public void Write(GoJsonWriter json)
    {
        json.BeginObject();
        json.Name("Keys"u8);
        RecordJson.WriteList(json, _names, static (json, name) => json.String(name));
        json.Name("Entries"u8);
        RecordJson.WriteList(json, _entries, RecordJson.WriteKv);
        if (HasDetails)
        {
            json.Name("Details"u8);
            RecordJson.WriteList(
                json, _details, static (json, details) => GeneratedJson.Write(json, details, KvHistoryJsonContext.Default.KeyDetailsJson));
            json.Name("ShortValues"u8);
            RecordJson.WriteList(json, _shortValues, WriteShortValue);
        }

        json.Name("More"u8);
        json.Bool(_hasMore);
        json.EndObject();
    }

    private static void WriteShortValue(GoJsonWriter json, KvRecord entry)
    {
        json.BeginObject();
        json.Name("Key"u8);
        json.String(entry.Key);
        json.Name("Value"u8);
        json.String(Convert.ToBase64String(entry.Value));
        json.EndObject();
    }

    /// <returns>The folder that was added last; null at the end of the page.</returns>
    private string? AddUpToFolder(StateSnapshot state, RadixRange<KvRecord> entries, Authorizer rights)
    {
        foreach (KvRecord entry in entries)
        {
            if (!rights.May(AclAccess.Read, AclResource.Key, entry.Key))
            {
                IsFilteredByAcls = true;
                continue;
            }

            if (_names.Count == limit || _bytes >= PageLimit.BytesMax)
            {
                _hasMore = true;
                return null;
            }

            string? folder = FolderOf(entry.Key);
            _names.Add(folder ?? entry.Key);
            _bytes += _names[^1].Length;
            if (folder is not null)
            {
                return folder;
            }

            if (hasEntries)
            {
                _entries.Add(entry);
                _bytes += entry.Value.Length;
            }

            if (HasDetails && KeyDetailsJson.Of(entry, state, rights.May(AclAccess.Write, AclResource.Key, entry.Key)) is { } details)
            {
                _details.Add(details);
                _bytes += entry.Key.Length + details.Message.Length;
            }

            if (HasDetails && entry.Value.Length is > 0 and <= ShortValueBytesMax)
            {
                _shortValues.Add(entry);
                _bytes += entry.Key.Length + entry.Value.Length;
            }
        }

        return null;
    }

    private string? FolderOf(string key) =>
        separator.Length > 0 && key.IndexOf(separator, prefix.Length, StringComparison.Ordinal) is >= 0 and var at
            ? key[..(at + separator.Length)]
            : null;
}

using System.Globalization;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;

namespace K8sConsul.Contracts.Watches;

/// <summary>Makes the answers of the types <c>keyprefix</c> and <c>keychanges</c> from a copy of the keys.</summary>
internal sealed class PrefixWatch(WatchQuery query, KeyCopy copy, PatientClient client)
{
    /// <summary>The keys as the handler knows them; null before the first answer.</summary>
    private List<KvPair>? _told;

    /// <summary>Whether the next answer of <c>keychanges</c> must have all keys, because the handler cannot apply a difference.</summary>
    public bool NeedsAllKeys { get; set; } = true;

    /// <returns>Null if there is nothing to tell.</returns>
    /// <exception cref="ConsulException">The read has failed.</exception>
    public async Task<WatchChange?> ReadAsync(WatchProgress progress, CancellationToken cancellationToken)
    {
        var options = new QueryOptions { AllowStale = query.AllowStale, WaitIndex = progress.Index };
        (KeyUpdate update, QueryMeta meta) = await copy.ReadAsync(options, cancellationToken).ConfigureAwait(false);
        WatchChange? change = null;
        if (query.Type == "keychanges")
        {
            change = Difference(update, hasAdvanced: meta.LastIndex > progress.Index);
        }
        else if (progress.Index == 0 || !ReferenceEquals(update.Keys, _told))
        {
            ulong index = update.ChangeIndex;
            if (progress.Index == 0 && index < meta.LastIndex)
            {
                index = Math.Clamp(await ReadPrefixIndexAsync(cancellationToken).ConfigureAwait(false), index, meta.LastIndex);
            }

            GoJsonValue keys = update.Keys.Count == 0 ? GoJsonValue.Null : ToJson(update.Keys);
            ResultChange found = progress.Compare(meta.LastIndex, query.ToJson(keys, pretty: false), update.IsReset);
            change = WatchChange.Of(found, index, keys);
        }

        progress.Advance(meta.LastIndex);
        _told = update.Keys;
        return change;
    }

    /// <summary>
    /// The index that <c>?recurse</c> has. A new copy does not know of earlier deletions, so its own index can be lower than one that the
    /// handler has seen before the watch was started again.
    /// </summary>
    private async Task<ulong> ReadPrefixIndexAsync(CancellationToken cancellationToken)
    {
        ConsulRequest<List<string>> request = KvApi.Keys(query.Prefix!, "/", new QueryOptions { AllowStale = query.AllowStale });
        return (await client.SendAsync(request, cancellationToken).ConfigureAwait(false)).Meta.LastIndex;
    }

    /// <summary>It comes from the two lists, so it is the same whether Consul has sent changes or all keys.</summary>
    private WatchChange? Difference(KeyUpdate update, bool hasAdvanced)
    {
        (List<KvPair> changed, List<string> deleted) = Compare(_told ?? [], update.Keys);
        if (_told is not null && changed.Count == 0 && deleted.Count == 0)
        {
            return null;
        }

        bool isShortened = deleted.Count > 0 && (update.IsReset || !hasAdvanced);
        if (NeedsAllKeys)
        {
            changed = update.Keys;
            deleted = [];
        }

        GoJsonValue answer = Object(
            new("Full", GoJsonValue.Of(NeedsAllKeys)),
            new("Entries", ToJson(changed)),
            new("Deleted", GoJsonValue.Of([.. deleted.Select(GoJsonValue.Of)])));
        NeedsAllKeys = false;
        return new WatchChange(update.ChangeIndex, answer) { IsShortened = isShortened };
    }

    private static (List<KvPair> Changed, List<string> Deleted) Compare(List<KvPair> former, List<KvPair> present)
    {
        List<KvPair> changed = [];
        List<string> deleted = [];
        int next = 0;
        foreach (KvPair entry in present)
        {
            while (next < former.Count && Utf8Text.Compare(former[next].Key, entry.Key) < 0)
            {
                deleted.Add(former[next].Key);
                next++;
            }

            bool isKnown = next < former.Count && former[next].Key == entry.Key;
            if (!isKnown || !AreEqual(former[next], entry))
            {
                changed.Add(entry);
            }

            if (isKnown)
            {
                next++;
            }
        }

        deleted.AddRange(former.Skip(next).Select(static entry => entry.Key));
        return (changed, deleted);
    }

    /// <summary>The index alone does not decide, because a restored or new cluster can have other values at the same index.</summary>
    private static bool AreEqual(KvPair one, KvPair other) => ReferenceEquals(one, other)
        || (one.ModifyIndex == other.ModifyIndex && one.CreateIndex == other.CreateIndex && one.LockIndex == other.LockIndex
            && one.Flags == other.Flags && one.Session == other.Session && one.Value.AsSpan().SequenceEqual(other.Value));

    private static GoJsonValue ToJson(List<KvPair> entries) => GoJsonValue.Of([.. entries.Select(ToJson)]);

    private static GoJsonValue ToJson(KvPair entry) => Object(
        new("Key", GoJsonValue.Of(entry.Key)),
        new("CreateIndex", Number(entry.CreateIndex)),
        new("ModifyIndex", Number(entry.ModifyIndex)),
        new("LockIndex", Number(entry.LockIndex)),
        new("Flags", Number(entry.Flags)),
        new("Value", GoJsonValue.Of(Convert.ToBase64String(entry.Value ?? []))),
        new("Session", GoJsonValue.Of(entry.Session ?? string.Empty)),
        new("Namespace", GoJsonValue.Of(entry.Namespace ?? string.Empty)));

    private static GoJsonValue Number(ulong value) => GoJsonValue.OfNumber(value.ToString(CultureInfo.InvariantCulture));

    private static GoJsonValue Object(params KeyValuePair<string, GoJsonValue>[] members) => GoJsonValue.Of(members);
}

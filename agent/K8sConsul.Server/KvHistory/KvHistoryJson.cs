using System.Text.Json.Serialization;
using K8sConsul.Api.Json;
using K8sConsul.Go;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Server.KvHistory;

/// <summary>A rule, as <c>/v1/kv-retention/</c> returns it.</summary>
internal sealed record RetentionJson(
    string Prefix,
    string Description,
    int Versions,
    string MaxAge,
    int MaxBytes,
    int Bytes,
    ulong CompleteFrom,
    ulong CreateIndex,
    ulong ModifyIndex)
{
    public static RetentionJson Of(KvRetentionRecord rule, StateSnapshot state) => new(
        rule.Prefix,
        rule.Description,
        rule.Versions,
        GoDuration.Format(rule.MaxAge),
        rule.MaxBytes,
        state.KvHistoryBytes(rule),
        rule.CompleteFrom,
        rule.CreateIndex,
        rule.ModifyIndex);
}

/// <summary>A page of <c>/v1/kv-history/</c>.</summary>
/// <param name="Next">The parameter <c>after</c> of the next page; empty on the last one.</param>
internal sealed record VersionPage(ulong Index, RetentionJson? Retention, IReadOnlyList<VersionJson> Versions, string Next);

internal sealed record VersionJson(
    string Key,
    ulong Index,
    string Operation,
    string Cause,
    DateTimeOffset? Time,
    AuthorJson? Author,
    byte[]? Value,
    int Size,
    ulong Flags,
    [property: JsonPropertyName("TTL")] string Ttl,
    bool Latest)
{
    public static VersionJson Of(KvVersionRecord version, byte[] value, bool hasValue) => new(
        version.Key,
        version.Index,
        version.Operation,
        version.Cause,
        version.Stamp?.Time,
        version.Stamp?.Author is { } author ? AuthorJson.Of(author) : null,
        hasValue && value.Length > 0 ? value : null,
        value.Length,
        version.Flags,
        DeadlineJson.TtlText(version.Ttl),
        version.IsLatest);
}

internal sealed record AuthorJson(
    [property: JsonPropertyName("AccessorID")] string AccessorId,
    string Description,
    string AuthMethod,
    string Subject,
    string Node,
    string Address)
{
    public static AuthorJson Of(KvAuthor author) =>
        new(author.AccessorId, author.Description, author.AuthMethod, author.Subject, author.Node, author.Address);
}

/// <summary>A page of <c>/v1/kv-history/?at</c>.</summary>
/// <param name="Complete">False if keys may be missing.</param>
/// <param name="Excluded">The prefixes without history, whose keys are not listed.</param>
internal sealed record PastPage(
    ulong Index, ulong At, bool Complete, IReadOnlyList<string> Excluded, IReadOnlyList<PastJson> Keys, string Next);

/// <summary>A key as it was, and as it is.</summary>
internal sealed record PastJson(
    string Key,
    bool Known,
    bool Exists,
    byte[]? Value,
    ulong Flags,
    [property: JsonPropertyName("TTL")] string Ttl,
    bool Changed,
    EntryJson? Current)
{
    public static PastJson Of(string key, ulong index, StateSnapshot state)
    {
        KvPast past = state.KvAt(key, index);
        return new PastJson(
            key,
            past.IsKnown,
            Exists: past.Value is not null,
            past.Value is { Length: > 0 } ? past.Value : null,
            past.Flags,
            DeadlineJson.TtlText(past.Ttl),
            Changed: !past.IsSame(state.KvNow(key)),
            state.KvGet(key).Entry is { } entry ? EntryJson.Of(entry) : null);
    }
}

/// <summary>An entry in the form of <c>/v1/kv/</c>.</summary>
internal sealed record EntryJson(
    ulong LockIndex,
    string Key,
    ulong Flags,
    byte[]? Value,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Session,
    ulong CreateIndex,
    ulong ModifyIndex)
{
    public static EntryJson Of(KvRecord entry) => new(
        entry.LockIndex,
        entry.Key,
        entry.Flags,
        entry.Value.Length > 0 ? entry.Value : null,
        entry.Session.Length > 0 ? entry.Session : null,
        entry.CreateIndex,
        entry.ModifyIndex);
}

/// <summary>A page of <c>/v1/kv-ttl/</c>.</summary>
internal sealed record DeadlinePage(IReadOnlyList<DeadlineJson> Entries, string Next);

internal sealed record DeadlineJson(string Key, [property: JsonPropertyName("TTL")] string Ttl, DateTimeOffset Deadline)
{
    public static DeadlineJson Of(KvDeadlineRecord record) => new(record.Key, TtlText(record.Expiry.Ttl), record.Expiry.Deadline);

    /// <summary>Empty for a permanent value.</summary>
    public static string TtlText(TimeSpan ttl) => ttl == TimeSpan.Zero ? string.Empty : GoDuration.Format(ttl);
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata, Converters = [typeof(MillisecondTimeConverter)])]
[JsonSerializable(typeof(RetentionJson))]
[JsonSerializable(typeof(RetentionJson[]))]
[JsonSerializable(typeof(VersionPage))]
[JsonSerializable(typeof(PastPage))]
[JsonSerializable(typeof(DeadlinePage))]
internal sealed partial class KvHistoryJsonContext : JsonSerializerContext;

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
    bool Latest,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Message)
{
    /// <summary>On a brief page, the number of versions that this version's change has made; otherwise 0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int ChangeSize { get; init; }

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
        version.IsLatest,
        version.Stamp is { Message.Length: > 0 } stamp ? stamp.Message : null);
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

/// <summary>A page of <c>/v1/kv-history/</c> with <c>?at</c>, <c>?time</c> or <c>?undo</c>.</summary>
/// <param name="Complete">False if settings may be missing.</param>
/// <param name="CompleteFrom">The earliest index at which none is.</param>
/// <param name="Excluded">The prefixes without history, whose keys are not listed.</param>
internal sealed record PastPage(
    ulong Index, ulong At, bool Complete, ulong CompleteFrom, IReadOnlyList<string> Excluded, IReadOnlyList<PastJson> Keys, string Next)
{
    /// <summary>For an undo: a key that was written so often since that the history no longer tells whether the change wrote it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Overwritten { get; init; }

    /// <summary>For an undo: the index of another change that has the same message, and stays in effect; otherwise 0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong SameMessageAt { get; init; }
}

/// <summary>A key as it was, and as it is.</summary>
/// <param name="Lock">The key differs, but a rollback must leave it alone, because it is or was a lock or the key of a session.</param>
internal sealed record PastJson(
    string Key,
    bool Known,
    bool Exists,
    byte[]? Value,
    ulong Flags,
    [property: JsonPropertyName("TTL")] string Ttl,
    bool Changed,
    bool Lock,
    EntryJson? Current)
{
    /// <summary>For an undo: a later change has given the key another value.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Superseded { get; init; }

    public static PastJson Of(string key, ulong index, StateSnapshot state)
    {
        KvPast past = state.KvAt(key, index);
        bool hasChanged = !past.IsSame(state.KvNow(key));
        return new PastJson(
            key,
            past.IsKnown,
            Exists: past.Value is not null,
            past.Value is { Length: > 0 } ? past.Value : null,
            past.Flags,
            DeadlineJson.TtlText(past.Ttl),
            hasChanged,
            Lock: hasChanged && state.IsKvLockSince(key, index),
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

/// <summary>What a list of keys shows beside a name. The history has the time, the author and the message, if it covers the key.</summary>
internal sealed record KeyDetailsJson(
    string Key, string Session, DateTimeOffset? Deadline, DateTimeOffset? Time, AuthorJson? Author, string Message)
{
    /// <param name="seesHistory">Whether the caller may know who wrote the key, and why.</param>
    /// <returns>Null if there is nothing to show.</returns>
    public static KeyDetailsJson? Of(KvRecord entry, StateSnapshot state, bool seesHistory)
    {
        DateTimeOffset? deadline = state.KvDeadline(entry.Key)?.Expiry.Deadline;
        KvStamp? stamp = state.KvVersions(entry.Key).FirstOrDefault()?.Stamp;
        if (!entry.IsHeld && deadline is null && stamp is null)
        {
            return null;
        }

        KvStamp? shown = seesHistory ? stamp : null;
        AuthorJson? author = shown?.Author is { } known ? AuthorJson.Of(known) : null;
        return new KeyDetailsJson(entry.Key, entry.Session, deadline, stamp?.Time, author, shown?.Message ?? string.Empty);
    }
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata, Converters = [typeof(MillisecondTimeConverter)])]
[JsonSerializable(typeof(RetentionJson))]
[JsonSerializable(typeof(RetentionJson[]))]
[JsonSerializable(typeof(VersionPage))]
[JsonSerializable(typeof(PastPage))]
[JsonSerializable(typeof(DeadlinePage))]
[JsonSerializable(typeof(KeyDetailsJson))]
internal sealed partial class KvHistoryJsonContext : JsonSerializerContext;

using System.Runtime.CompilerServices;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Settings;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Kv;

/// <summary><c>/v1/kv/:key</c></summary>
public sealed class KvEndpoints(StateReader reader, ICommandLog log, KvStamps stamps, KvFirstUse firstUse, bool requiresListPermission)
{
    /// <inheritdoc cref="Writes.LockGate.IsDelayed"/>
    public Predicate<string> IsDelayed { get; init; } = static _ => false;

    /// <summary>GET: one entry, a tree (<c>?recurse</c>), key names (<c>?keys</c>), or the bare value (<c>?raw</c>).</summary>
    internal ValueTask<ApiResponse> GetAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string key = request.Argument;
        bool isList = request.Query.Has("keys") || request.Query.Has("recurse");
        if (isList && requiresListPermission)
        {
            request.Authorizer.Demand(AclAccess.List, AclResource.Key, key);
        }

        if (request.Query.Has("keys"))
        {
            return ListKeysAsync(request, key, cancellationToken);
        }

        if (request.Query.Has("recurse"))
        {
            return reader.ReadSharedAsync(
                request,
                (state, watches) => state.KvList(key, watches),
                entries => entries.IsEmpty,
                entries => entries.IsEmpty ? ApiResponse.EmptyWithStatus(404) : ApiResponse.Json(request, json => WriteAll(json, entries)),
                tellConsistency: false,
                cancellationToken);
        }

        if (key.Length == 0)
        {
            throw ApiRefusedException.BadRequest("Missing key name");
        }

        request.Authorizer.Demand(AclAccess.Read, AclResource.Key, key);
        bool raw = request.Query.Has("raw");
        return reader.ReadSharedAsync(
            request,
            (state, watches) => state.KvGet(key, watches),
            entry => entry is null,
            entry => entry is null ? ApiResponse.EmptyWithStatus(404) : raw ? Raw(entry) : One(request, entry),
            tellConsistency: false,
            cancellationToken);
    }

    private ValueTask<ApiResponse> ListKeysAsync(ApiRequest request, string prefix, CancellationToken cancellationToken)
    {
        // The misspelled parameter that early clients used is accepted too.
        string separator = request.Query["separator"] is { Length: > 0 } right ? right : request.Query["seperator"];
        return reader.ReadSharedAsync(
            request,
            (state, watches) => state.KvList(prefix, watches),
            entries => entries.IsEmpty,
            entries =>
            {
                List<string> keys = Fold(entries, prefix, separator);
                return keys.Count == 0 && prefix.Length > 0
                    ? ApiResponse.EmptyWithStatus(404)
                    : ApiResponse.Json(request, json => RecordJson.WriteList(json, keys, static (json, key) => json.String(key)));
            },
            tellConsistency: false,
            cancellationToken);
    }

    /// <summary>
    /// Returns the key names in order and without duplicates, each cut after the first separator that follows the prefix.
    /// </summary>
    internal static List<string> Fold(RadixRange<KvRecord> entries, string prefix, string separator)
    {
        var keys = new List<string>();
        foreach (KvRecord entry in entries)
        {
            int at = separator.Length == 0 ? -1 : entry.Key.IndexOf(separator, prefix.Length, StringComparison.Ordinal);
            int length = at < 0 ? entry.Key.Length : at + separator.Length;
            if (keys.Count == 0 || !entry.Key.AsSpan(0, length).SequenceEqual(keys[^1]))
            {
                keys.Add(entry.Key[..length]);
            }
        }

        return keys;
    }

    private static void WriteAll(GoJsonWriter json, RadixRange<KvRecord> entries)
    {
        json.BeginArray();
        json.Items(entries, RecordJson.WriteKv);
        json.EndArray();
    }

    private static ApiResponse One(ApiRequest request, KvRecord entry) => ApiResponse.Json(request, json =>
    {
        json.BeginArray();
        RecordJson.WriteKv(json, entry);
        json.EndArray();
    });

    /// <summary>A stored value can hold anything, so the headers tell browsers not to guess its content type and not to run it.</summary>
    private static ApiResponse Raw(KvRecord entry) =>
        new ApiResponse { ContentType = "text/plain", FixedBody = entry.Value }
            .WithHeader("X-Content-Type-Options", "nosniff")
            .WithHeader("Content-Security-Policy", "sandbox");

    /// <summary>PUT: store, compare-and-set, acquire or release. The response says whether the operation took effect.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    internal async ValueTask<ApiResponse> PutAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        // Read parameters have no effect on a write, but invalid ones are still refused.
        _ = ReadOptions.Parse(request);
        string key = request.Argument;
        RefuseMissingKey(key);
        RefuseConflicts(request.Query, "cas", "acquire", "release");
        var entry = new KvRecord { Key = key, Value = request.Body.ToArray() };
        if (request.Query.Has("flags"))
        {
            entry = entry with { Flags = ParseUInt(request.Query["flags"]) };
        }

        string verb = KvVerb.Set;
        if (request.Query.Has("cas"))
        {
            verb = KvVerb.Cas;
            entry = entry with { ModifyIndex = ParseUInt(request.Query["cas"]) };
        }
        else if (request.Query.Has("acquire"))
        {
            verb = KvVerb.Lock;
            entry = entry with { Session = request.Query["acquire"] };
            RefuseMalformedSession(entry);
        }
        else if (request.Query.Has("release"))
        {
            verb = KvVerb.Unlock;
            entry = entry with { Session = request.Query["release"] };
        }

        var command = new KvCommand(verb, entry) { Stamp = stamps.For(request, verb, key) };
        if (KvMessages.HasMessage(request))
        {
            return await PutWithMessageAsync(request, command, cancellationToken).ConfigureAwait(false);
        }

        return Respond(request, (await log.ApplyAsync(command).ConfigureAwait(false)).Result);
    }

    private async ValueTask<ApiResponse> PutWithMessageAsync(ApiRequest request, KvCommand command, CancellationToken cancellationToken)
    {
        (CommandResult result, string? warning) = await firstUse.ApplyAsync(command, cancellationToken).ConfigureAwait(false);
        return Respond(request, result).WithReceipt(request, command.Stamp, warning);
    }

    /// <summary>DELETE: one key, a tree (<c>?recurse</c>), or compare-and-delete (<c>?cas</c>).</summary>
    internal async ValueTask<ApiResponse> DeleteAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        _ = ReadOptions.Parse(request);
        string key = request.Argument;
        bool recurse = request.Query.Has("recurse");
        RefuseConflicts(request.Query, "recurse", "cas");
        if (!recurse)
        {
            RefuseMissingKey(key);
            request.Authorizer.Demand(AclAccess.Write, AclResource.Key, key);
        }
        else if (!request.Authorizer.MayBelow(AclAccess.Write, AclResource.Key, key))
        {
            throw AclDenial.Refusal(request.Authorizer, AclAccess.Write, AclResource.Key, key);
        }

        var entry = new KvRecord { Key = key };
        string verb = recurse ? KvVerb.DeleteTree : KvVerb.Delete;
        if (request.Query.Has("cas"))
        {
            verb = KvVerb.DeleteCas;
            entry = entry with { ModifyIndex = ParseUInt(request.Query["cas"]) };
        }

        string?[] warnings = recurse ? [FindEmptyTree(key), FindKeyOutsideFolder(key)] : FindUndeleted(key, request);
        var command = new KvCommand(verb, entry) { Stamp = stamps.For(request, verb, key) };
        (CommandResult result, string? ofFirstUse) = KvMessages.HasMessage(request)
            ? await firstUse.ApplyAsync(command, cancellationToken).ConfigureAwait(false)
            : ((await log.ApplyAsync(command).ConfigureAwait(false)).Result, null);
        if (command.Stamp is not null && result.Succeeded)
        {
            warnings = [.. warnings, FindRemainingVersions(key, recurse)];
        }

        return Respond(request, result).WithReceipt(request, command.Stamp, warnings.Append(ofFirstUse));
    }

    /// <summary>Anyone who deletes a secret expects it to be gone.</summary>
    private string? FindRemainingVersions(string key, bool isPrefix) =>
        reader.Current.KvVersions(key, isPrefix).Any(static version => version.Operation == KvOperations.Set)
            ? $"Earlier values of {GoText.Quote(key)} remain in its history. To erase them, use \"consul kv purge\"."
            : null;

    private string? FindEmptyTree(string prefix) =>
        reader.Current.KvEntries(prefix).IsEmpty ? $"No key begins with {GoText.Quote(prefix)}, so nothing was deleted." : null;

    private string? FindKeyOutsideFolder(string prefix) =>
        KvPrefix.FindKeyOutsideFolder(prefix, reader.Current.KvEntries(prefix).Select(static entry => entry.Key));

    /// <summary>A caller that names a folder, or a key that is only a folder, probably means the keys in it.</summary>
    private string?[] FindUndeleted(string key, ApiRequest request)
    {
        StateSnapshot state = reader.Current;
        bool exists = state.KvGet(key).Entry is not null;
        bool isFolder = key.EndsWith('/');
        if (exists && !isFolder)
        {
            return [];
        }

        string folder = isFolder ? key : key + "/";
        bool leavesKeys = request.Authorizer.MayBelow(AclAccess.Write, AclResource.Key, folder)
            && state.KvEntries(folder).Any(entry => entry.Key != key);
        return
        [
            exists ? null : ResponseWarnings.NothingDeleted("key", key),
            leavesKeys ? $"The keys below {GoText.Quote(folder)} remain. To delete them, add the option \"recurse\"." : null,
        ];
    }

    private static ApiResponse Respond(ApiRequest request, CommandResult result) => result.Refused is { } reason
        ? ApiResponse.Text(500, reason)
        : ApiResponse.Json(request, result.Succeeded);

    /// <summary>Only writes are validated, so that such keys can still be read and deleted.</summary>
    internal static string? ValidateKey(string key, RouteSettings settings) =>
        settings.ValidatesKvKeys() && key.Trim() != key ? "Invalid key name: leading or trailing spaces are not allowed" : null;

    internal static ApiResponse Unreadable(string reason) => ApiResponse.Text(500, reason);

    internal static ApiResponse TooLarge(long? bytes, long valueBytesMax) => ApiResponse.Text(
        413,
        $"Request body{(bytes is { } announced ? $"({announced} bytes)" : string.Empty)} too large, max size: {valueBytesMax} bytes. See https://www.consul.io/docs/agent/options.html#kv_max_value_size.");

    private static void RefuseMissingKey(string key)
    {
        if (key.Length == 0)
        {
            throw ApiRefusedException.BadRequest("Missing key name");
        }
    }

    private static void RefuseConflicts(ApiQuery query, params ReadOnlySpan<string> flags)
    {
        int given = 0;
        foreach (string flag in flags)
        {
            given += query.Has(flag) ? 1 : 0;
        }

        if (given > 1)
        {
            throw ApiRefusedException.BadRequest($"Conflicting flags: {query.Encode()}");
        }
    }

    /// <summary>
    /// Refuses a session ID that is not a UUID before anything is proposed, with the error text of Consul's session lookup. Consul
    /// reports a lock delay first.
    /// </summary>
    private void RefuseMalformedSession(KvRecord entry)
    {
        if (entry.Session.Length > 0 && Uuid.Lookup(entry.Session) is { } error && !IsDelayed(entry.Key))
        {
            throw ApiRefusedException.Failed("failed session lookup: index error: " + error);
        }
    }

    private static ulong ParseUInt(string text) =>
        QueryNumber.TryParse(text, out ulong value, out string? error) ? value : throw ApiRefusedException.Failed(error);
}

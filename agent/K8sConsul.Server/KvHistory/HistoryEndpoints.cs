using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Go;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Kv;
using K8sConsul.Server.Reading;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.KvHistory;

/// <summary><c>/v1/kv-history/:key</c></summary>
/// <remarks>Reading needs write access, because a token that may read today's password must not get yesterday's.</remarks>
internal sealed class HistoryEndpoints(StateReader reader, ICommandLog log, KvStamps stamps, bool requiresListPermission)
{
    /// <summary>GET: the versions, or with <c>?at</c> the keys as they were at an index.</summary>
    public ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        var keys = KeyRequest.Parse(request);
        return KeyRequest.Number(request, "at") is { } at
            ? ReadPastAsync(keys, at, cancellationToken)
            : ListVersionsAsync(keys, cancellationToken);
    }

    /// <summary>DELETE: drops the earlier versions. The response says whether there were any.</summary>
    public async ValueTask<ApiResponse> PurgeAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        var keys = KeyRequest.Parse(request);
        keys.DemandWriteToAll();

        // Without a rule nothing is proposed, because the command would keep the cluster from going back to release 2.2.
        bool hasPurged = false;
        StateSnapshot before = reader.Current;
        if (before.KeepsKvHistory(keys.Key, keys.IsPrefix))
        {
            var command = new KvPurgeCommand(keys.Key, keys.IsPrefix, stamps.Create(request));
            hasPurged = (await log.ApplyAsync(command).ConfigureAwait(false)).Result.Succeeded;
        }

        string? warning = hasPurged
            ? KvPrefix.FindKeyOutsideFolder(keys.Key, before.KvVersions(keys.Key, keys.IsPrefix).Select(static version => version.Key))
            : $"{GoText.Quote(keys.Key)} has no earlier versions, so nothing was purged.";
        return ApiResponse.Json(request, hasPurged).WithWarnings(warning);
    }

    private ValueTask<ApiResponse> ListVersionsAsync(KeyRequest keys, CancellationToken cancellationToken)
    {
        ApiRequest request = keys.Request;
        Authorizer authorizer = request.Authorizer;
        keys.DemandForFilteredRead(AclAccess.Write, requiresListPermission);
        if (!authorizer.MayAnyBelow(AclAccess.Write, AclResource.Key, keys.Key))
        {
            throw AclDenial.Refusal(authorizer, AclAccess.Write, AclResource.Key, keys.Key);
        }

        if (request.Query.Has("changed"))
        {
            throw ApiRefusedException.BadRequest("The parameter \"changed\" needs the parameter \"at\"");
        }

        bool onlyDeleted = KeyRequest.Flag(request, "deleted");
        bool hasValues = !KeyRequest.Flag(request, "novalues");
        int limit = PageLimit.Parse(request);
        VersionPosition? after = VersionPosition.Parse(request.Query["after"]);
        return reader.ReadAsync(
            request,
            (view, _) => (view.Whole.AppliedIndex, PageOf(view.Whole)),
            page => GeneratedJson.Respond(request, page, KvHistoryJsonContext.Default.VersionPage),
            tellConsistency: false,
            cancellationToken);

        VersionPage PageOf(StateSnapshot state)
        {
            IEnumerable<KvVersionRecord> newest = state.KvVersions(keys.Key, keys.IsPrefix)
                .Where(IsWanted)
                .OrderBy(VersionPosition.Of, VersionPosition.Order)
                .Take(limit + 1);
            (List<KvVersionRecord> versions, string next) = Pages.Take(
                newest,
                limit,
                version => version.Key.Length + (hasValues ? state.KvValueOf(version).Length : 0),
                static version => VersionPosition.Of(version).ToString());
            return new VersionPage(
                state.AppliedIndex,
                state.KvRetentionOf(keys.Key) is { } rule ? RetentionJson.Of(rule, state) : null,
                [.. versions.Select(version => VersionJson.Of(version, state.KvValueOf(version), hasValues))],
                next);
        }

        bool IsWanted(KvVersionRecord version) =>
            (after is null || VersionPosition.Order.Compare(VersionPosition.Of(version), after.Value) > 0)
            && (!onlyDeleted || version is { IsLatest: true, Operation: KvOperations.Delete })
            && authorizer.May(AclAccess.Write, AclResource.Key, version.Key);
    }

    /// <summary>This is the plan of a rollback, so it is never filtered: the token must have access to all of it.</summary>
    private ValueTask<ApiResponse> ReadPastAsync(KeyRequest keys, ulong at, CancellationToken cancellationToken)
    {
        ApiRequest request = keys.Request;
        keys.DemandWriteToAll();
        if (request.Query.Has("deleted") || request.Query.Has("novalues"))
        {
            throw ApiRefusedException.BadRequest("The parameter \"at\" cannot be combined with \"deleted\" or \"novalues\"");
        }

        bool onlyChanged = KeyRequest.Flag(request, "changed");
        int limit = PageLimit.Parse(request);
        return reader.ReadAsync(
            request,
            (view, _) => (view.Whole.AppliedIndex, PastOf(view.Whole, keys, at, onlyChanged, limit)),
            page => GeneratedJson.Respond(request, page, KvHistoryJsonContext.Default.PastPage)
                .WithWarnings(KvPrefix.FindKeyOutsideFolder(keys.Key, page.Keys.Select(static past => past.Key))),
            tellConsistency: false,
            cancellationToken);
    }

    private static PastPage PastOf(StateSnapshot state, KeyRequest keys, ulong at, bool onlyChanged, int limit)
    {
        if (at == 0 || at > state.AppliedIndex)
        {
            throw ApiRefusedException.BadRequest($"Invalid at {at}: it must be an index from 1 to the present one, {state.AppliedIndex}");
        }

        if (!state.KeepsKvHistory(keys.Key, keys.IsPrefix))
        {
            throw ApiRefusedException.BadRequest($"{GoText.Quote(keys.Key)} has no history, because no retention rule asks for it");
        }

        if (state.KvRestoreThatUndid(at) is { } restore)
        {
            throw ApiRefusedException.BadRequest(
                $"The keys at index {at} are not known, because an older snapshot was restored at index {restore}");
        }

        if (!keys.IsPrefix)
        {
            var past = PastJson.Of(keys.Key, at, state);
            return new PastPage(state.AppliedIndex, at, past.Known, Excluded: [], past.Changed || !onlyChanged ? [past] : [], string.Empty);
        }

        IEnumerable<PastJson> wanted = state.KvKeysWithHistory(keys.Key, keys.Request.Query["after"])
            .Select(key => PastJson.Of(key, at, state))
            .Where(past => past.Changed || (past.Exists && !onlyChanged));
        (List<PastJson> page, string next) = Pages.Take(
            wanted,
            limit,
            static past => past.Key.Length + (past.Value?.Length ?? 0) + (past.Current?.Value?.Length ?? 0),
            static past => past.Key);
        bool isComplete = state.KvRetentionsFor(keys.Key).All(rule => !rule.KeepsHistory || rule.CompleteFrom <= at);
        return new PastPage(state.AppliedIndex, at, isComplete, ExcludedPrefixes(state, keys.Key), page, next);
    }

    private static List<string> ExcludedPrefixes(StateSnapshot state, string prefix)
    {
        List<string> excluded = state.KeepsKvHistory(prefix) ? [] : [prefix];
        excluded.AddRange(state.KvRetentionsFor(prefix)
            .Where(rule => !rule.KeepsHistory && rule.Prefix.Length > prefix.Length)
            .Select(static rule => rule.Prefix));
        return excluded;
    }
}

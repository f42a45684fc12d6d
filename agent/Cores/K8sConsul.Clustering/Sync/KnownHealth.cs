using K8sConsul.Clustering.Members;
using K8sConsul.State.Records;

namespace K8sConsul.Clustering.Sync;

/// <summary>
/// During a restart, a check without a result never overwrites the health that the catalog knows. Its initial status would take a healthy
/// instance out of discovery and end its sessions, or put an unhealthy one in.
/// </summary>
/// <remarks>
/// Such a check is withheld from the catalog until it has a result, or until a read has shown what the catalog has. It needs no timer:
/// every probe has a timeout, and every TTL ends.
/// </remarks>
public static class KnownHealth
{
    private const string KeptOutput = "The check has no result yet. Its status is the health from before the restart of the agent.";

    /// <summary>Whether the status of the check is unknown, or is that of an alias which depends on an unknown one.</summary>
    public static bool IsWithheld(LocalSnapshot local, LocalCheck check)
    {
        if (local.UnknownChecks.IsEmpty || !IsLocalAlias(check))
        {
            return check.IsUnknown;
        }

        List<LocalCheck> sources = SourcesOf(local, check);
        return sources.Exists(static source => source.IsUnknown)
            && !sources.Exists(static source => source is { IsUnknown: false, Status: CheckStatus.Critical });
    }

    /// <summary>A service waits for its withheld checks: the catalog may lack them, and would then show it as healthy.</summary>
    internal static bool MayWrite(LocalSnapshot local, LocalService service) =>
        local.UnknownChecks.IsEmpty || !local.ChecksOf(service.Id).Any(check => IsWithheld(local, check));

    /// <summary>A check is written together with its service, so it waits with it. A failure never waits.</summary>
    internal static bool MayWrite(LocalSnapshot local, LocalCheck check)
    {
        if (IsWithheld(local, check))
        {
            return false;
        }

        return check.Status == CheckStatus.Critical
            || !local.TryGetService(check.ServiceId, out LocalService? service)
            || MayWrite(local, service);
    }

    /// <summary>The status that a check without a result takes after a read of the catalog.</summary>
    /// <param name="isOwnRead">The read had the check's token, which may read its service, but maybe not the node.</param>
    /// <returns>Null if ACLs may have hidden the check, or if the read does not show the node.</returns>
    internal static KnownStatus? Find(LocalSnapshot local, LocalCheck check, RemoteNode remote, bool isOwnRead, bool isFirstSync)
    {
        if (remote.Checks.TryGetValue(check.Id, out CheckRecord? before) && before.ServiceId == check.ServiceId)
        {
            string status = CheckStatus.IsKnown(before.Status) ? before.Status : CheckStatus.Critical;
            return new KnownStatus(status, before.Output, StatusOrigin.Catalog);
        }

        bool isOfNode = check.ServiceId.Length == 0;
        bool hasService = remote.Services.ContainsKey(check.ServiceId);
        if (remote.Info is null || (remote.IsFiltered && !isOfNode && !hasService && !isOwnRead))
        {
            return null;
        }

        // After the first sync, the health in the catalog may come from this run of the agent.
        bool affectsInstances = isOfNode ? HasInstances(remote) : hasService;
        string kept = isFirstSync && affectsInstances ? StatusOfAdded(local, check, remote) : check.Status;
        return kept == check.Status
            ? new KnownStatus(kept, check.Record.Output, StatusOrigin.Initial)
            : new KnownStatus(kept, KeptOutput, StatusOrigin.Catalog);
    }

    /// <summary>
    /// The status on a node that was marked as failed. Its instances have already left discovery, and what the
    /// catalog has is from before the failure. That status is kept only if it is worse than the initial one.
    /// </summary>
    /// <param name="found">The result of <see cref="Find"/>.</param>
    /// <returns>Null if a read with the check's own token may still show more.</returns>
    internal static KnownStatus? AfterFailure(LocalCheck check, KnownStatus? found, bool isOwnRead)
    {
        bool isKept = found is { } known ? SeverityOf(known.Status) > SeverityOf(check.Status) : !isOwnRead;
        return isKept ? found : new KnownStatus(check.Status, check.Record.Output, StatusOrigin.Initial);
    }

    /// <summary>
    /// The checks of proxies, of their destinations and of their node. Proxies serve through any restart of their agent. TTL checks are
    /// left out, because they cannot run at once.
    /// </summary>
    internal static IEnumerable<LocalCheck> ChecksOfMesh(LocalSnapshot local) => local.Services.Values
        .Where(static service => service.Record.Kind.Length > 0)
        .SelectMany(static proxy => new[] { proxy.Id, proxy.Record.Proxy?.DestinationServiceId, string.Empty })
        .OfType<string>()
        .Distinct(StringComparer.Ordinal)
        .SelectMany(local.ChecksOf)
        .Where(static check => check.Definition?.KindToRun() != CheckKind.Ttl);

    private static bool HasInstances(RemoteNode remote) =>
        remote.IsFiltered || remote.Services.Keys.Any(static id => id != MemberRecords.ConsulServiceId);

    /// <summary>
    /// A check that was added, or got another ID, must not change the health of its service or node before its first result. So it is no
    /// worse than the checks that the catalog has, and no better than those that it replaces.
    /// </summary>
    private static string StatusOfAdded(LocalSnapshot local, LocalCheck check, RemoteNode remote)
    {
        int worst = 0;
        int worstReplaced = 0;
        foreach (CheckRecord other in remote.Checks.Values)
        {
            if (other.ServiceId != check.ServiceId || other.CheckId == CheckRecord.SerfHealthId)
            {
                continue;
            }

            worst = Math.Max(worst, SeverityOf(other.Status));
            if (!local.Checks.ContainsKey(other.CheckId))
            {
                worstReplaced = Math.Max(worstReplaced, SeverityOf(other.Status));
            }
        }

        return Math.Clamp(SeverityOf(check.Status), worstReplaced, worst) switch
        {
            0 => CheckStatus.Passing,
            1 => CheckStatus.Warning,
            _ => CheckStatus.Critical,
        };
    }

    internal static int SeverityOf(string status) => status switch
    {
        CheckStatus.Passing => 0,
        CheckStatus.Warning => 1,
        _ => 2,
    };

    private static bool IsLocalAlias(LocalCheck check) =>
        check.Definition is { } definition && LocalState.IsLocalAlias(definition, check.Record.Node);

    /// <summary>The checks that decide a local alias, through any other aliases. Aliases may form a cycle.</summary>
    private static List<LocalCheck> SourcesOf(LocalSnapshot local, LocalCheck alias)
    {
        List<LocalCheck> sources = [];
        HashSet<string> seen = new(StringComparer.Ordinal) { alias.Id };
        Queue<LocalCheck> aliases = new([alias]);
        while (aliases.TryDequeue(out LocalCheck? next))
        {
            foreach (LocalCheck watched in AliasRule.Watched(local, next.Definition!.AliasService))
            {
                if (!IsLocalAlias(watched))
                {
                    sources.Add(watched);
                }
                else if (seen.Add(watched.Id))
                {
                    aliases.Enqueue(watched);
                }
            }
        }

        return sources;
    }
}

internal readonly record struct KnownStatus(string Status, string Output, StatusOrigin Origin);

using System.Globalization;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Go;
using K8sConsul.Gossip;
using K8sConsul.Server.Consensus;
using K8sConsul.State;

namespace K8sConsul.Server.Relaying;

/// <summary><c>/v1/operator/migration</c>: the status, and the steps that <c>consul migrate switch</c> takes.</summary>
/// <param name="probes">Null without <c>migration.source</c>.</param>
/// <param name="restore">Replaces the local state.</param>
internal sealed class MigrationEndpoints(
    DataLocation location, HoldKeeper holds, SourceProbes? probes, ApiHandler restore, Func<MemberList> members)
{
    /// <summary>See <see cref="RelayToken.FindFaultAsync"/>; null without ACLs or without <c>migration.source</c>.</summary>
    public Func<CancellationToken, Task<string?>>? FindTokenFaultAsync { get; init; }

    public required Func<LockEvidence> GatherEvidence { get; init; }

    public required CopiedSessions CopiedSessions { get; init; }

    public async ValueTask<ApiResponse> StatusAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        SourceStatus[] sources = probes is null ? [] : await probes.FindLeadersAsync(cancellationToken).ConfigureAwait(false);
        MigrationStage stage = location.Stage;
        var status = new MigrationStatus(
            MigrationStatus.NameOf(stage.Mode),
            stage.Number,
            stage.SourceIndex,
            [.. sources],
            RemainingClients: Lacking(ConsulTags.ClientRole, ConsulTags.ReleaseTag, countsFailed: stage.UsesSource),
            UnpreparedServers: Lacking(ConsulTags.ServerRole, ConsulTags.MigrationTag, countsFailed: false))
        {
            SourcesDiffer = SourceDigests().Count > 1,
        };
        if (!stage.UsesSource && FindTokenFaultAsync is not null)
        {
            status = status with { TokenError = await FindTokenFaultAsync(cancellationToken).ConfigureAwait(false) };
        }

        return GeneratedJson.Respond(request, status, MigrationJsonContext.Default.MigrationStatus);
    }

    public ValueTask<ApiResponse> LocksAsync(ApiRequest request, CancellationToken cancellationToken) =>
        new(GeneratedJson.Respond(request, GatherEvidence(), MigrationJsonContext.Default.LockEvidence));

    public async ValueTask<ApiResponse> HoldAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        RequireSource();
        TimeSpan max = MigrationStatus.HoldMax;
        if (!GoDuration.TryParse(request.Query["timeout"], out TimeSpan timeout, out _) || timeout <= TimeSpan.Zero || timeout > max)
        {
            throw ApiRefusedException.BadRequest($"The timeout must be a positive duration of at most {GoDuration.Format(max)}");
        }

        // A command that has checked one direction must not start the other.
        if (NumberOf(request, "stage") != location.Stage.Number)
        {
            throw new ApiRefusedException(409, "the mode has changed meanwhile");
        }

        ulong hold = await holds.HoldAsync(timeout, cancellationToken).ConfigureAwait(false);
        return ApiResponse.Json(request, json => json.Number(hold));
    }

    public async ValueTask<ApiResponse> ReleaseAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        RequireSource();
        await holds.ReleaseAsync(NumberOf(request, "stage"), cancellationToken).ConfigureAwait(false);
        return ApiResponse.Empty();
    }

    public ValueTask<ApiResponse> CopyAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        RequireSource();
        return new(holds.CopyAsync(NumberOf(request, "stage"), restore, request, cancellationToken));
    }

    public async ValueTask<ApiResponse> CommitAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        SourceProbes source = RequireSource();
        ulong hold = NumberOf(request, "stage");
        ulong sourceIndex = NumberOf(request, "source-index");
        if (CopiedSessions.ReadEnded(request.Body.Span) is { Count: > 0 } ended)
        {
            await holds.AmendCopyAsync(hold, () => CopiedSessions.EndAsync(ended)).ConfigureAwait(false);
        }

        if (location.Stage.Mode == MigrationMode.Returning)
        {
            await source.WaitForRestoreAsync(request.Token, cancellationToken).ConfigureAwait(false);
        }

        await holds.CommitAsync(hold, sourceIndex, cancellationToken).ConfigureAwait(false);
        return ApiResponse.Empty();
    }

    private static ulong NumberOf(ApiRequest request, string name) =>
        ulong.TryParse(request.Query[name], NumberStyles.None, CultureInfo.InvariantCulture, out ulong number)
            ? number
            : throw ApiRefusedException.BadRequest($"The parameter {name} must be a number");

    private SourceProbes RequireSource() => probes ?? throw ApiRefusedException.BadRequest("The leader has no migration.source");

    private HashSet<string> SourceDigests() => members().All
        .Where(static member => member.Status == MemberStatus.Alive && member.Tags.ContainsKey(ConsulTags.MigrationTag))
        .Select(static member => member.Tag(ConsulTags.MigrationTag))
        .ToHashSet(StringComparer.Ordinal);

    private List<string> Lacking(string role, string tag, bool countsFailed) =>
    [
        .. members().All
            .Where(member => member.Status == MemberStatus.Alive || (countsFailed && member.Status == MemberStatus.Failed))
            .Where(member => member.Tag("role") == role && !member.Tags.ContainsKey(tag))
            .Select(static member => member.Name),
    ];
}

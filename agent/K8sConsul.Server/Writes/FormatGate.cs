using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.State;

namespace K8sConsul.Server.Writes;

/// <summary>Refuses a command until all servers can read its format version.</summary>
/// <param name="findObstacle">Says which server cannot read a version, or returns null. <c>EntryReaders</c> asks the servers.</param>
public sealed class FormatGate(StateStore store, Func<FormatVersion, CancellationToken, ValueTask<string?>> findObstacle)
{
    /// <summary>Every command passes this check. A caller that does other work before it proposes one can also make it in advance.</summary>
    /// <exception cref="ApiRefusedException">500: a server cannot read the version.</exception>
    public async ValueTask RequireReadersAsync(FormatVersion version, CancellationToken cancellationToken)
    {
        if (await FindObstacleAsync(version, cancellationToken).ConfigureAwait(false) is { } obstacle)
        {
            throw ApiRefusedException.Failed($"{NameInRefusal(version)} cannot be stored yet: {obstacle}", RefusalCode.UpgradeRequired);
        }
    }

    /// <summary>False also if a server does not respond, and may have run a release that cannot read the version.</summary>
    public async ValueTask<bool> AllServersReadAsync(FormatVersion version, CancellationToken cancellationToken) =>
        await FindObstacleAsync(version, cancellationToken).ConfigureAwait(false) is null;

    /// <summary>The highest version in which config entries can be stored now. It is never below that of release 2.0.</summary>
    public async ValueTask<FormatVersion> HighestEntryVersionAsync(CancellationToken cancellationToken)
    {
        foreach (FormatVersion version in FormatVersions.All.Where(AddsToEntries).Reverse())
        {
            if (await AllServersReadAsync(version, cancellationToken).ConfigureAwait(false))
            {
                return version;
            }
        }

        return FormatVersions.Unstated;
    }

    /// <summary>Asking about any other version would cost a call to each server in every round of replication, for nothing.</summary>
    private static bool AddsToEntries(FormatVersion version) => version is > FormatVersions.Unstated and not FormatVersion.Release23;

    /// <summary>A version that is in use needs no new check, so an unreachable server blocks only its first use.</summary>
    private bool IsInUse(FormatVersion version) => version == FormatVersion.Initial || store.Current.Knows(version);

    public ValueTask<string?> FindObstacleAsync(FormatVersion version, CancellationToken cancellationToken) =>
        IsInUse(version) ? default : findObstacle(version, cancellationToken);

    /// <summary>These texts were released, and must not change. Later versions share the last one.</summary>
    private static string NameInRefusal(FormatVersion version) => version switch
    {
        FormatVersion.PreparedQueries => "prepared queries",
        FormatVersion.ExportedServices => "exported services",
        FormatVersion.Peerings => "peerings",
        FormatVersion.TemplatedPolicies => "templated policies",
        FormatVersion.Version2Fields => "fields that are new in version 2.0",
        FormatVersion.ServiceMesh => "service mesh records",
        _ => $"records of format version {version.ToNumber()}",
    };
}

using Grpc.Core;
using K8sConsul.Clustering.Releases;
using K8sConsul.Grpc;
using K8sConsul.Mesh;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Rpc;

/// <summary>
/// Asks the other servers which format version they read. A silent one may return with any release that it has run in this cluster, so it
/// counts as reading the version of the oldest.
/// </summary>
/// <param name="addressOf">The RPC address of a server; null if it is not known.</param>
public sealed class EntryReaders(RaftHost raft, ServerId self, RpcPool pool, Func<ServerId, ConsensusView, string?> addressOf)
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Servers up to release 2.0 state no version. They list a command type for each version that they read.</summary>
    private static readonly (CommandType Command, FormatVersion Version)[] Markers =
    [
        (CommandType.PreparedQuery, FormatVersion.PreparedQueries),
        (CommandType.ExportedServices, FormatVersion.ExportedServices),
        (CommandType.Peering, FormatVersion.Peerings),
        (CommandType.TemplatedPolicies, FormatVersion.TemplatedPolicies),
        (CommandType.Version2Fields, FormatVersion.Version2Fields),
        (CommandType.MeshRecords, FormatVersion.ServiceMesh),
    ];

    /// <summary>Without them, the past of every silent server is unknown.</summary>
    internal KnownFormats? Known { get; init; }

    /// <summary>This server's <c>max_format_version</c>, if it has one.</summary>
    internal FormatVersion? VersionMax { get; init; }

    /// <returns>Which server cannot read the version, is not known to, or is configured to refuse it; null when all can.</returns>
    public async ValueTask<string?> FindObstacleAsync(FormatVersion version, CancellationToken cancellationToken)
    {
        if (VersionMax is { } highest && version > highest)
        {
            return $"the leader has max_format_version = {highest.ToNumber()}";
        }

        ConsensusView view = raft.View;
        Obstacle?[] obstacles = await Task.WhenAll(view.Configuration.Servers
            .Where(server => server.Id != self)
            .Select(server => AskAsync(server.Id, version, view, cancellationToken))).ConfigureAwait(false);

        // The ledger now includes all that the responding servers have observed.
        FormatLedger ledger = Known?.Ledger ?? FormatLedger.Empty;
        return obstacles.OfType<Obstacle>().FirstOrDefault(found => !found.IsSilent || ledger.AssumedFor(found.Server) < version)?.Text;
    }

    internal static FormatVersion VersionOf(StatsReply reply) => reply.FormatVersion > 0
        ? (FormatVersion)reply.FormatVersion
        : Markers.TakeWhile(marker => reply.Commands.Contains((uint)marker.Command))
            .Select(static marker => marker.Version)
            .LastOrDefault(FormatVersion.Initial);

    private async Task<Obstacle?> AskAsync(ServerId id, FormatVersion version, ConsensusView view, CancellationToken cancellationToken)
    {
        if (addressOf(id, view) is not { } address)
        {
            return new Obstacle(id, IsSilent: true, $"server {id} is not known, and may be of an older release");
        }

        try
        {
            StatsReply reply = await pool.StatsAsync(address, new StatsRequest(), AnswerTimeout, cancellationToken).ConfigureAwait(false);
            if (!StatsQueries.MayBeFrom(id, reply))
            {
                return new Obstacle(id, IsSilent: true, $"server {id} is no longer at {address}, and may be of an older release");
            }

            if (Known is not null)
            {
                await Known.AddAsync(FormatExchange.FromWire(reply), cancellationToken).ConfigureAwait(false);
            }

            if (reply.FormatVersionMax > 0 && (int)version > reply.FormatVersionMax)
            {
                return new Obstacle(id, IsSilent: false, $"server {address} has max_format_version = {reply.FormatVersionMax}");
            }

            return VersionOf(reply) >= version
                ? null
                : new Obstacle(id, IsSilent: false, $"server {address} is of an older release; upgrade all servers first");
        }
        catch (RpcException failure)
        {
            string text = $"server {address} does not answer, and may be of an older release: {PeerFailure.Describe(failure, address)}";
            return new Obstacle(id, IsSilent: true, text);
        }
    }

    private sealed record Obstacle(ServerId Server, bool IsSilent, string Text);
}

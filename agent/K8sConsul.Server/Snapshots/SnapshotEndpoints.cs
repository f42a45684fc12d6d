using System.Buffers;
using System.Globalization;
using System.IO.Compression;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Clustering.Serving;
using K8sConsul.Contracts.Snapshot;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Telemetry;
using K8sConsul.Server.Writes;
using K8sConsul.State.Snapshots;
using K8sConsul.Timing;
using SnapshotMeta = K8sConsul.Contracts.Model.SnapshotMeta;
using SnapshotRaftServer = K8sConsul.Contracts.Model.SnapshotRaftServer;

namespace K8sConsul.Server.Snapshots;

/// <summary><c>/v1/snapshot</c>: saves and restores the whole state as an archive.</summary>
internal sealed class SnapshotEndpoints(
    RaftHost raft, FormatGate formats, ArchiveImport import, MemoryBudget memory, TimeProvider time, RaftMetrics metrics)
    : IDisposable
{
    /// <summary>The maximum size of an uploaded archive, and of the state that it unpacks to.</summary>
    internal const long StateBytesMax = 16L * 1024 * 1024 * 1024;

    /// <summary>What a download holds beside the state: its compressor, and its buffers for encoding and copying.</summary>
    private const int DownloadBytes = ResponseTransfer.GzipBytes + (3 * ResponseTransfer.PieceBytes);

    private readonly SemaphoreSlim _restoreLock = new(1, 1);
    private readonly LongWork _disk = new();

    /// <summary>Downloads take turns for their pass over the state. One that waits holds neither a thread nor a version of it.</summary>
    private readonly LongWork _passes = new();

    /// <inheritdoc cref="Membership.ServerReleases.FindRelease23"/>
    public Func<string?> FindRelease23 { get; init; } = static () => null;

    public void Dispose() => _restoreLock.Dispose();

    /// <summary>
    /// GET: an archive that includes every write acknowledged before the request. With <c>?stale</c>, an archive of this server's current
    /// state, even if that is quarantined.
    /// </summary>
    internal ValueTask<ApiResponse> SaveAsync(ApiRequest request, CancellationToken cancellationToken) =>
        new(_passes.QueueAsync(() => Save(request, CompressionLevel.Optimal), cancellationToken));

    /// <summary>As <see cref="SaveAsync"/>, but faster and larger, for a caller that holds writes meanwhile.</summary>
    internal ValueTask<ApiResponse> SaveQuicklyAsync(ApiRequest request, CancellationToken cancellationToken) =>
        new(_passes.QueueAsync(() => Save(request, CompressionLevel.Fastest), cancellationToken));

    private ApiResponse Save(ApiRequest request, CompressionLevel compression)
    {
        ReadFreshness now = IsStale(request) ? raft.Freshness : new ReadFreshness(KnownLeader: true, TimeSpan.Zero);
        AppliedPoint point = LoadedPoint();
        SnapshotMeta meta = Describe(point);
        return new ApiResponse
        {
            ContentType = "application/x-gzip",
            SourceBytes = DownloadBytes,
            Stream = async (output, stop) => await WriteAsync(output, point, meta, compression, stop).ConfigureAwait(false),
        }.WithMeta(new ReadMeta(point.Last.Index.Value, now.KnownLeader, now.LastContact, Consistency: null));
    }

    /// <summary>Writes an archive of this server's current state. It passes over the state twice, on the caller's thread.</summary>
    /// <exception cref="ConsensusException">The server is loading a snapshot.</exception>
    internal Task WriteArchiveAsync(Stream output, CancellationToken cancellationToken)
    {
        AppliedPoint point = LoadedPoint();
        return WriteAsync(output, point, Describe(point), CompressionLevel.Optimal, cancellationToken);
    }

    private AppliedPoint LoadedPoint()
    {
        AppliedPoint point = raft.Applied;
        return point.State.IsUnloaded ? throw ConsensusException.Of(ConsensusFailure.Behind) : point;
    }

    private async Task WriteAsync(
        Stream output, AppliedPoint point, SnapshotMeta meta, CompressionLevel compression, CancellationToken stop)
    {
        await using var state = new EnumeratedStream(SnapshotWriter.Write(point.State));
        await SnapshotArchiveWriter.WriteAsync(output, meta, state, time.GetUtcNow(), compression, stop).ConfigureAwait(false);
    }

    internal static Need NeedOfSave(ApiRequest request) => IsStale(request) ? Need.StaleSnapshot : Need.ConsistentRead;

    private static bool IsStale(ApiRequest request) => request.Query.Has("stale");

    private SnapshotMeta Describe(AppliedPoint point)
    {
        // In the archive, the size precedes the state. The state is immutable, so it can be encoded once just to count the bytes, which
        // costs time but no space.
        long size = 0;
        foreach (ReadOnlyMemory<byte> piece in SnapshotWriter.Write(point.State))
        {
            size += piece.Length;
        }

        var meta = new SnapshotMeta
        {
            ID = string.Create(
                CultureInfo.InvariantCulture,
                $"{point.Last.Term.Value}-{point.Last.Index.Value}-{time.GetUtcNow().ToUnixTimeMilliseconds()}"),
            Index = point.Last.Index.Value,
            Term = point.Last.Term.Value,
            ConfigurationIndex = point.ConfigurationIndex.Value,
            Size = size,
            Peers = Peers(point.Configuration),
        };
        meta.Configuration.Servers =
        [
            .. point.Configuration.Servers.Select(server => new SnapshotRaftServer
            {
                Suffrage = (int)server.Suffrage,
                ID = server.Id.Value!,
                Address = server.Address,
            }),
        ];
        return meta;
    }

    /// <summary>The peers' addresses in the form that Raft had before servers had IDs.</summary>
    private static byte[] Peers(RaftConfiguration configuration)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MsgPackWriter(buffer);
        writer.WriteListHeader(configuration.Servers.Count);
        foreach (RaftServer server in configuration.Servers)
        {
            writer.WriteText(server.Address);
        }

        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>PUT: verifies the archive, then replaces the state of all servers with it.</summary>
    internal async ValueTask<ApiResponse> RestoreAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        DirectoryInfo directory = await _disk
            .QueueAsync(static () => Directory.CreateTempSubdirectory("consul-restore-"), cancellationToken)
            .ConfigureAwait(false);
        try
        {
            await using FileStream archive = await CreateAsync(directory, "archive", cancellationToken).ConfigureAwait(false);
            await ReceiveAsync(request.BodyStream!, archive, cancellationToken).ConfigureAwait(false);
            await using FileStream state = await CreateAsync(directory, "state", cancellationToken).ConfigureAwait(false);

            // The check of the memory holds only if no other restore builds a state meanwhile.
            await _restoreLock.WaitAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                if (await LongWork.RunAsync(() => Unpack(archive, state), cancellationToken).ConfigureAwait(false) is { } error)
                {
                    return ApiResponse.Text(500, error);
                }

                return await ReplaceStateIfItFitsAsync(state, archive, cancellationToken).ConfigureAwait(false);
            }
            catch (MsgPackFormatException failure)
            {
                return ApiResponse.Text(500, $"failed to restore snapshot: {failure.Message}");
            }
            finally
            {
                _restoreLock.Release();
            }
        }
        finally
        {
            await _disk.QueueAsync(() => directory.Delete(recursive: true), CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>The asynchronous methods of a file block a thread of the pool.</summary>
    private async Task ReceiveAsync(Stream body, FileStream archive, CancellationToken cancellationToken)
    {
        byte[] buffer = new byte[64 * 1024];
        while (await body.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false)
            is > 0 and int count)
        {
            await _disk.QueueAsync(() => archive.Write(buffer, 0, count), cancellationToken).ConfigureAwait(false);
        }

        await _disk.QueueAsync(() => archive.Position = 0, cancellationToken).ConfigureAwait(false);
    }

    /// <returns>What is wrong with the archive, or null.</returns>
    private static string? Unpack(FileStream archive, FileStream state) =>
        SnapshotArchive.TryRead(archive, state, StateBytesMax, out string error) is null ? error : null;

    private async Task<ApiResponse> ReplaceStateIfItFitsAsync(FileStream state, FileStream archive, CancellationToken cancellationToken)
    {
        // This comes first, because the conversion and the version gate may build the state too.
        bool sharesParts = FindRelease23() is null;
        long stateBytes = await LongWork.RunAsync(() => StateFootprint.Estimate(state, sharesParts, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        await memory.Data.RequireRoomForRestoreAsync(stateBytes).ConfigureAwait(false);
        memory.Subscriptions.BeginRestore();
        try
        {
            return await ReplaceStateAsync(state, archive, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            memory.Subscriptions.EndRestore();
        }
    }

    private async Task<ApiResponse> ReplaceStateAsync(FileStream state, FileStream archive, CancellationToken cancellationToken)
    {
        state.Position = 0;
        FormatVersion formerVersion = raft.State.UsedVersion;
        List<string> warnings =
        [
            .. await LongWork.RunAsync(() => import.Convert(state, scratch: archive, formerVersion, cancellationToken), cancellationToken)
                .ConfigureAwait(false),
        ];
        await RestoreGate.RequireReadersAsync(formats, state, cancellationToken).ConfigureAwait(false);
        if (FindRelease23() is { } server)
        {
            await LongWork.RunAsync(() => RestoreGate.RequireRelease23Reads(state, server, cancellationToken), cancellationToken)
                .ConfigureAwait(false);
        }

        state.Position = 0;
        long started = time.GetTimestamp();
        metrics.Restore.Increment();
        RestoreOutcome outcome = await raft.RestoreAsync(state, cancellationToken).ConfigureAwait(false);
        if (outcome.Refused is { } refused)
        {
            return ApiResponse.Text(500, refused);
        }

        metrics.RestoreUserSnapshot.Since(started);
        warnings.AddRange(MeshRestore.Warnings(raft.State));
        FormatVersion version = raft.State.UsedVersion;
        if (version > formerVersion && version >= FormatVersion.Release23)
        {
            string feature = version == FormatVersion.Release23 ? "history or expiry" : "a higher format version";
            warnings.Add($"Warning: the snapshot is from a cluster that has used {feature}. {FormatTexts.NoWayBack(version)}");
        }
        else if (version < formerVersion && formerVersion >= FormatVersion.Release24)
        {
            warnings.Add("Warning: " + FormatTexts.Lowered(formerVersion, version));
        }

        if (outcome.Skipped is { } skipped)
        {
            warnings.Add($"Warning: these records of the snapshot are not supported and were not restored: {skipped}");
        }

        return warnings.Count > 0 ? ApiResponse.Text(200, string.Join('\n', warnings)) : ApiResponse.Empty();
    }

    private Task<FileStream> CreateAsync(DirectoryInfo directory, string name, CancellationToken cancellationToken)
    {
        FileStreamOptions options =
            new() { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, Options = FileOptions.DeleteOnClose };
        return _disk.QueueAsync(() => new FileStream(Path.Combine(directory.FullName, name), options), cancellationToken);
    }
}

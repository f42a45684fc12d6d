using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reports;
using K8sConsul.Server.Settings;
using K8sConsul.State;
using K8sConsul.State.Records;
using K8sConsul.Timing;

namespace K8sConsul.Server.Overview;

/// <summary>Measures this server's <see cref="ServerVitals"/>.</summary>
internal sealed class VitalsReader(
    ConsulServerOptions options, RaftHost raft, Func<IEnumerable<string>> replicationErrors, Func<string?> vaultProblem, TimeProvider time)
{
    private static readonly TimeSpan _catchUpTime = TimeSpan.FromMinutes(2);

    /// <summary>A longer pause between two servers is taken for the end of a rolling restart.</summary>
    private static readonly TimeSpan _restartStepMax = TimeSpan.FromMinutes(10);

    /// <summary>A report is needed most when the disk hangs.</summary>
    private static readonly TimeSpan _diskPatience = TimeSpan.FromMilliseconds(250);

    private readonly long _started = time.GetTimestamp();
    private readonly LongWork _disk = new();
    private volatile DiskSize _size = DiskSize.Unknown;

    /// <summary>Updates the size of the disk for <see cref="Read"/>. If the disk does not respond in time, the last size stays.</summary>
    public async Task RefreshAsync()
    {
        if (options.DataDirectory is not { } directory)
        {
            return;
        }

        using var patience = new Deadline(_diskPatience, time, CancellationToken.None);
        try
        {
            await _disk.QueueAsync(() => _size = DiskSize.Measure(Path.Combine(directory, "raft")), patience.Token)
                .WaitAsync(patience.Token)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The report says that the disk is stalled, if Raft waits for it too.
        }
    }

    public ServerVitals Read() => new()
    {
        Disk = ReadDisk(),
        Memory = options.Memory.Data.Report(),
        Certificates = options.Certificates(),
        ReplicationErrors = [.. replicationErrors()],
        VaultProblem = vaultProblem(),
        IsAuditing = options.IsAuditing,
        AllowsByDefault = !options.Acl.IsEnabled || options.Acl.AllowsByDefault,
        HasStartedRecently = time.GetElapsedTime(_started) < _restartStepMax,
        IsJoining = time.GetElapsedTime(_started) < _catchUpTime
            && raft.View.Configuration.Find(options.Raft.Self) is not { IsVoter: true },
    };

    /// <summary>The active root and its newest intermediate. Unlike the endpoint of the roots, this never creates the CA.</summary>
    public static IReadOnlyList<CertificateValidity> MeshCertificates(StateSnapshot state)
    {
        if (state.Migration.UsesSource || state.Ca().Roots.FirstOrDefault(static root => root.Active) is not { } active)
        {
            return [];
        }

        var root = new CertificateValidity(CertificateValidity.MeshRoot, active.Name, active.NotBefore, active.NotAfter);
        return Intermediate(active) is { } intermediate ? [root, intermediate] : [root];
    }

    private static CertificateValidity? Intermediate(CaRootRecord root)
    {
        if (root.IntermediateCerts is not [.., string pem])
        {
            return null;
        }

        try
        {
            using X509Certificate2 certificate = new PemText(pem).FirstCertificate();

            // After a rotation the list holds the root itself, signed by its predecessor. That one is meant to expire.
            using X509Certificate2 rootCertificate = new PemText(root.RootCert).FirstCertificate();
            return certificate.GetPublicKey().AsSpan().SequenceEqual(rootCertificate.GetPublicKey())
                ? null
                : CertificateValidity.Of(CertificateValidity.MeshIntermediate, root.Name, certificate);
        }
        catch (CryptographicException)
        {
            // A restored snapshot may hold anything. The overview must stay available, and the CA reports its own errors.
            return null;
        }
    }

    private DiskUsage? ReadDisk()
    {
        if (options.DataDirectory is null)
        {
            return null;
        }

        DiskSize size = _size;
        return new DiskUsage(size.TotalBytes, size.FreeBytes, raft.IsOutOfSpace, raft.IsDiskStalled);
    }
}

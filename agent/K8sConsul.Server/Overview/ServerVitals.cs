using K8sConsul.Acl;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Reports;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.Settings;

namespace K8sConsul.Server.Overview;

/// <summary>What a server may run out of: disk space, memory, the validity of its certificates, and its link to the primary.</summary>
/// <param name="Disk">Null without a data directory.</param>
public sealed record ServerVitals(
    DiskUsage? Disk, MemoryUsage Memory, IReadOnlyList<CertificateValidity> Certificates, IReadOnlyList<string> ReplicationErrors)
{
    /// <summary>Why the mesh CA cannot use Vault, or soon will not. Empty on all servers but the leader.</summary>
    public string VaultProblem { get; init; } = string.Empty;

    /// <summary>Null on all servers but the leader.</summary>
    public FeatureReport? Peerings { get; init; }

    /// <inheritdoc cref="Peerings"/>
    public FeatureReport? Gateways { get; init; }

    /// <inheritdoc cref="Peerings"/>
    public FeatureReport? Replicas { get; init; }

    /// <summary>The right to read <c>operator</c> includes <c>peering</c> and <c>mesh</c>, unless a rule denies them.</summary>
    public ServerVitals VisibleTo(Authorizer authorizer) => this with
    {
        Peerings = Peerings is null || authorizer.May(AclAccess.Read, AclResource.Peering) ? Peerings : FeatureReport.Hidden,
        Gateways = Gateways is null || authorizer.May(AclAccess.Read, AclResource.Mesh)
            ? Gateways?.VisibleTo(authorizer)
            : FeatureReport.Hidden,
    };

    /// <summary>Without the figures that change all the time.</summary>
    public ServerVitals Settled() => this with
    {
        Disk = Disk is null ? null : Disk with { TotalBytes = 0, FreeBytes = 0 },
        Memory = Memory with { DataBytes = 0, RefusedWrites = Math.Min(Memory.RefusedWrites, 1), LastRefusal = null },
    };

    internal ReportedVitals ToWire()
    {
        var wire = new ReportedVitals
        {
            Disk = Disk is null
                ? null
                : new ReportedDisk { TotalBytes = Disk.TotalBytes, FreeBytes = Disk.FreeBytes, Full = Disk.IsFull, Stalled = Disk.IsStalled },
            VaultProblem = VaultProblem,
            Peerings = Peerings?.ToWire(),
            Gateways = Gateways?.ToWire(),
            Replicas = Replicas?.ToWire(),
            Memory = new ReportedMemory
            {
                LimitBytes = Memory.LimitBytes,
                DataBytes = Memory.DataBytes,
                DataBytesMax = Memory.DataBytesMax,
                RefusedWrites = Memory.RefusedWrites,
                LastRefusalUnixMs = Memory.LastRefusal?.ToUnixTimeMilliseconds() ?? 0,
            },
        };
        wire.Certificates.AddRange(Certificates.Select(static certificate => new ReportedCertificate
        {
            Kind = certificate.Kind,
            Name = certificate.Name,
            NotBeforeUnixMs = certificate.NotBefore.ToUnixTimeMilliseconds(),
            NotAfterUnixMs = certificate.NotAfter.ToUnixTimeMilliseconds(),
        }));
        wire.ReplicationErrors.AddRange(ReplicationErrors);
        return wire;
    }

    /// <returns>Null for a server before 2.1.</returns>
    internal static ServerVitals? FromWire(ReportedVitals? wire)
    {
        if (wire?.Memory is not { } memory)
        {
            return null;
        }

        DateTimeOffset? lastRefusal = memory.LastRefusalUnixMs == 0 ? null : TimeOf(memory.LastRefusalUnixMs);
        return new ServerVitals(
            wire.Disk is { } disk ? new DiskUsage(disk.TotalBytes, disk.FreeBytes, disk.Full, disk.Stalled) : null,
            new MemoryUsage(memory.LimitBytes, memory.DataBytes, memory.DataBytesMax, memory.RefusedWrites, lastRefusal),
            [.. wire.Certificates.Select(Certificate)],
            [.. wire.ReplicationErrors])
        {
            VaultProblem = wire.VaultProblem,
            Peerings = FeatureReport.FromWire(wire.Peerings),
            Gateways = FeatureReport.FromWire(wire.Gateways),
            Replicas = FeatureReport.FromWire(wire.Replicas),
        };
    }

    private static CertificateValidity Certificate(ReportedCertificate wire) =>
        new(wire.Kind, wire.Name, TimeOf(wire.NotBeforeUnixMs), TimeOf(wire.NotAfterUnixMs));

    private static DateTimeOffset TimeOf(long unixMs) => DateTimeOffset.FromUnixTimeMilliseconds(unixMs);
}

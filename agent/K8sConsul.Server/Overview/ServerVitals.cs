using System.Text.Json.Serialization;
using K8sConsul.Acl;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Backups;
using K8sConsul.Server.Reports;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.Settings;

namespace K8sConsul.Server.Overview;

/// <summary>
/// What a server may run out of: disk space, memory, the validity of its certificates, and its link to the primary. Each property is also
/// a field of <see cref="OverviewServer"/> and of its JSON.
/// </summary>
public record ServerVitals
{
    /// <summary>Null without a data directory.</summary>
    public DiskUsage? Disk { get; init; }

    /// <summary>Null if the server did not respond, or its release is older than 2.1.</summary>
    public MemoryUsage? Memory { get; init; }

    public IReadOnlyList<CertificateValidity> Certificates { get; init => field = value ?? []; } = [];

    public IReadOnlyList<string> ReplicationErrors { get; init => field = value ?? []; } = [];

    /// <summary>Why the mesh CA cannot use Vault, or soon will not. Null on all servers but the leader.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? VaultProblem { get; init => field = value is "" ? null : value; }

    /// <summary>Null on all servers but the leader.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FeatureReport? Peerings { get; init; }

    /// <inheritdoc cref="Peerings"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FeatureReport? Gateways { get; init; }

    /// <inheritdoc cref="Peerings"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public FeatureReport? Replicas { get; init; }

    /// <summary>It has no vote, and is so new that it need not have caught up yet. Servers before 2.3 do not report it.</summary>
    [JsonPropertyName("Joining")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsJoining { get; init; }

    /// <summary>It has an audit log. Servers before 2.3 have none.</summary>
    [JsonPropertyName("Auditing")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAuditing { get; init; }

    /// <summary>Whether it has no ACLs, or the default policy <c>allow</c>. Null from a server before 2.4.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? AllowsByDefault { get; init; }

    /// <summary>Whether its start may be a step of a rolling restart that still goes on. Servers before 2.4 do not report it.</summary>
    [JsonPropertyName("StartedRecently")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasStartedRecently { get; init; }

    /// <summary>Null without <c>backup.path</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BackupReport? Backups { get; init; }

    /// <summary>Null without <c>backup.copy_command</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BackupReport? BackupCopies { get; init; }

    /// <summary>The right to read <c>operator</c> includes <c>peering</c> and <c>mesh</c>, unless a rule denies them.</summary>
    internal static T VisibleTo<T>(T vitals, Authorizer authorizer)
        where T : ServerVitals => vitals with
        {
            Peerings = vitals.Peerings is null || authorizer.May(AclAccess.Read, AclResource.Peering)
                ? vitals.Peerings
                : FeatureReport.Hidden,
            Gateways = vitals.Gateways is null || authorizer.May(AclAccess.Read, AclResource.Mesh)
                ? vitals.Gateways?.VisibleTo(authorizer)
                : FeatureReport.Hidden,
        };

    /// <summary>Without the figures that change all the time.</summary>
    internal static T Settled<T>(T vitals)
        where T : ServerVitals => vitals with
        {
            Disk = vitals.Disk is { } disk ? disk with { TotalBytes = 0, FreeBytes = 0 } : null,
            Memory = vitals.Memory is { } memory
                ? memory with { DataBytes = 0, RefusedWrites = Math.Min(memory.RefusedWrites, 1), LastRefusal = null }
                : null,
        };

    internal ReportedVitals ToWire()
    {
        var wire = new ReportedVitals
        {
            Disk = Disk is null
                ? null
                : new ReportedDisk { TotalBytes = Disk.TotalBytes, FreeBytes = Disk.FreeBytes, Full = Disk.IsFull, Stalled = Disk.IsStalled },
            VaultProblem = VaultProblem ?? string.Empty,
            Peerings = Peerings?.ToWire(),
            Gateways = Gateways?.ToWire(),
            Replicas = Replicas?.ToWire(),
            Backups = Backups?.ToWire(),
            BackupCopies = BackupCopies?.ToWire(),
            Joining = IsJoining,
            Auditing = IsAuditing,
            StartedRecently = HasStartedRecently,
            Memory = Memory is null ? null : new ReportedMemory
            {
                LimitBytes = Memory.LimitBytes,
                ChangedLimitBytes = Memory.ChangedLimitBytes,
                DataBytes = Memory.DataBytes,
                DataBytesMax = Memory.DataBytesMax,
                RefusedWrites = Memory.RefusedWrites,
                LastRefusalUnixMs = Memory.LastRefusal?.ToUnixTimeMilliseconds() ?? 0,
            },
        };
        if (AllowsByDefault is { } allows)
        {
            wire.AllowsByDefault = allows;
        }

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
        return new ServerVitals
        {
            Disk = wire.Disk is { } disk ? new DiskUsage(disk.TotalBytes, disk.FreeBytes, disk.Full, disk.Stalled) : null,
            Memory = new MemoryUsage(memory.LimitBytes, memory.DataBytes, memory.DataBytesMax, memory.RefusedWrites, lastRefusal)
            {
                ChangedLimitBytes = memory.ChangedLimitBytes,
            },
            Certificates = [.. wire.Certificates.Select(Certificate)],
            ReplicationErrors = [.. wire.ReplicationErrors],
            VaultProblem = wire.VaultProblem,
            Peerings = FeatureReport.FromWire(wire.Peerings),
            Gateways = FeatureReport.FromWire(wire.Gateways),
            Replicas = FeatureReport.FromWire(wire.Replicas),
            Backups = BackupReport.FromWire(wire.Backups),
            BackupCopies = BackupReport.FromWire(wire.BackupCopies),
            IsJoining = wire.Joining,
            IsAuditing = wire.Auditing,
            AllowsByDefault = wire.HasAllowsByDefault ? wire.AllowsByDefault : null,
            HasStartedRecently = wire.StartedRecently,
        };
    }

    private static CertificateValidity Certificate(ReportedCertificate wire) =>
        new(wire.Kind, wire.Name, TimeOf(wire.NotBeforeUnixMs), TimeOf(wire.NotAfterUnixMs));

    private static DateTimeOffset TimeOf(long unixMs) => DateTimeOffset.FromUnixTimeMilliseconds(unixMs);
}

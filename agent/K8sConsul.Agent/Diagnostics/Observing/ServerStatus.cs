using K8sConsul.Api.Memory;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Reports;
using K8sConsul.Server.Settings;

namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>A server in the response of <c>/v1/operator/cluster</c>.</summary>
public sealed class ServerStatus(GoJsonValue json)
{
    /// <summary>As the API sent it.</summary>
    public GoJsonValue Json => json;

    public string Id => json["ID"].Text;

    public string Name => json["Name"].Text;

    public string Address => json["Address"].Text;

    public string Role => json["Role"].Text;

    public bool IsLeader => Role == "leader";

    public bool Responds => Role is not ("unknown" or "");

    public bool IsVoter => json["Voter"].Bool;

    public bool HasBlockedDisk => Disk is { IsFull: true } or { IsStalled: true };

    /// <summary>By autopilot's thresholds. No server is healthy without a leader.</summary>
    public bool IsHealthy => json["Healthy"].Bool;

    public long LastIndex => json["LastIndex"].AsNumber();

    public long Lag => json["Lag"].AsNumber();

    /// <summary>Empty if its state has not been current since it started.</summary>
    public string LastContact => json["LastContact"].Text;

    /// <summary><see cref="LastContact"/> as a duration; null if that is empty.</summary>
    public TimeSpan? Age => GoDuration.TryParse(LastContact, out TimeSpan age, out _) ? age : null;

    /// <summary>Why it did not respond, if that is known.</summary>
    public string Error => json["Error"].Text;

    /// <summary>Null also for a server that keeps its data in memory.</summary>
    public DiskUsage? Disk => json["Disk"] is { IsNull: false } disk
        ? new DiskUsage(disk["TotalBytes"].AsNumber(), disk["FreeBytes"].AsNumber(), disk["Full"].Bool, disk["Stalled"].Bool)
        : null;

    /// <summary>Null if the server did not respond, or its release is older than 2.1.</summary>
    public MemoryUsage? Memory => json["Memory"] is { IsNull: false } memory
        ? new MemoryUsage(
            memory["LimitBytes"].AsNumber(),
            memory["DataBytes"].AsNumber(),
            memory["DataBytesMax"].AsNumber(),
            memory["RefusedWrites"].AsNumber(),
            memory["LastRefusal"].AsTime())
        : null;

    public List<CertificateValidity> Certificates => CertificateList.Of(json["Certificates"]);

    public List<string> ReplicationErrors => json["ReplicationErrors"].AsList(static error => error.Text);

    /// <summary>Empty unless this is the leader, and the mesh CA has a problem with Vault.</summary>
    public string VaultProblem => json["VaultProblem"].Text;

    /// <summary>Null unless this is the leader, and its release is at least 2.1.</summary>
    public FeatureReport? Peerings => ReportOf(json["Peerings"]);

    /// <inheritdoc cref="Peerings"/>
    public FeatureReport? Gateways => ReportOf(json["Gateways"]);

    /// <summary>Null unless this is the leader, and its release is at least 2.2.</summary>
    public FeatureReport? Replicas => ReportOf(json["Replicas"]);

    public static ServerStatus Of(GoJsonValue json) => new(json);

    public static FeatureReport? ReportOf(GoJsonValue report)
    {
        if (report.IsNull)
        {
            return null;
        }

        List<Finding> findings =
            report["Findings"].AsList(static found => new Finding(found["Kind"].Text, found["Subject"].Text, found["Detail"].Text));
        return report["Hidden"].Bool ? FeatureReport.Hidden : new FeatureReport((int)report["Count"].AsNumber(), findings);
    }
}

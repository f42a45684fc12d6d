using System.Globalization;
using K8sConsul.Api.Json;
using K8sConsul.Api.Memory;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.Gossip;
using K8sConsul.Server.Settings;

namespace K8sConsul.Server.Overview;

/// <summary>The body of <c>/v1/operator/cluster</c>.</summary>
public static class OverviewJson
{
    public static void Write(GoJsonWriter json, ClusterOverview overview)
    {
        json.BeginObject();
        json.Name("Servers"u8);
        RecordJson.WriteList(json, overview.Servers, Write);
        json.Name("Members"u8);
        RecordJson.WriteList(json, overview.Members, Write);
        json.Name("RoleChanges"u8);
        RecordJson.WriteList(json, overview.Changes, static (json, found) => Write(json, found.Server, found.Change));
        json.Name("Kubernetes"u8);
        Write(json, overview.Kubernetes);
        json.Name("MeshCertificates"u8);
        RecordJson.WriteList(json, overview.MeshCertificates, CertificateValidity.Write);
        json.Name("OtherClusters"u8);
        overview.OtherClusters.Write(json);
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, OverviewMember member)
    {
        json.BeginObject();
        json.Name("Name"u8);
        json.String(member.Name);
        json.Name("Address"u8);
        json.String(member.Address);
        json.Name("Status"u8);
        json.String(member.Status.ToConsulText());
        json.Name("Suspect"u8);
        json.Bool(member.SuspectSince is not null);
        json.Name("SuspectSince"u8);
        WriteTime(json, member.SuspectSince);
        json.Name("Version"u8);
        json.String(member.Version);
        json.Name("Release"u8);
        json.String(member.Release);
        json.Name("Server"u8);
        json.Bool(member.IsServer);
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, string server, RoleChange change)
    {
        json.BeginObject();
        json.Name("Time"u8);
        WriteTime(json, change.Time);
        json.Name("Server"u8);
        json.String(server);
        json.Name("Term"u8);
        json.Number(change.Term);
        json.Name("From"u8);
        json.String(TextOf(change.From));
        json.Name("To"u8);
        json.String(TextOf(change.To));
        json.Name("Reason"u8);
        json.String(change.Reason);
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, OperatorNotes.Told? stored)
    {
        if (stored is null)
        {
            json.Null();
            return;
        }

        json.BeginObject();
        json.Name("Phase"u8);
        json.String(stored.Note.Phase);
        json.Name("Step"u8);
        json.String(stored.Note.Step);
        json.Name("Message"u8);
        json.String(stored.Note.Message);
        json.Name("Updated"u8);
        WriteTime(json, stored.Updated);
        json.Name("Backups"u8);
        json.BeginArray();
        foreach (KubernetesBackup backup in stored.Note.Backups)
        {
            json.BeginObject();
            json.Name("Name"u8);
            json.String(backup.Name);
            json.Name("Time"u8);
            WriteTime(json, backup.Time);
            json.Name("Size"u8);
            json.Number(backup.Size);
            json.EndObject();
        }

        json.EndArray();
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, OverviewServer server)
    {
        json.BeginObject();
        json.Name("ID"u8);
        json.String(server.Id);
        json.Name("Name"u8);
        json.String(server.Name);
        json.Name("Address"u8);
        json.String(server.Address);
        json.Name("Role"u8);
        json.String(TextOf(server.Role));
        json.Name("Voter"u8);
        json.Bool(server.IsVoter);
        json.Name("Healthy"u8);
        json.Bool(server.IsHealthy);
        json.Name("Version"u8);
        json.String(server.Version);
        json.Name("Term"u8);
        json.Number(server.Term);
        json.Name("LastIndex"u8);
        json.Number(server.LastIndex);
        json.Name("Lag"u8);
        json.Number(server.Lag);
        json.Name("LastContact"u8);
        json.String(server.LastContact is { } contact ? GoDuration.Format(TimeSpan.FromMilliseconds((long)contact.TotalMilliseconds)) : string.Empty);
        json.Name("Release"u8);
        json.String(server.Release);
        json.Name("Error"u8);
        json.String(server.Error);
        json.Name("Disk"u8);
        Write(json, server.Vitals?.Disk);
        json.Name("Memory"u8);
        Write(json, server.Vitals?.Memory);
        json.Name("Certificates"u8);
        RecordJson.WriteList(json, server.Vitals?.Certificates ?? [], CertificateValidity.Write);
        json.Name("ReplicationErrors"u8);
        RecordJson.WriteTexts(json, server.Vitals?.ReplicationErrors ?? []);
        if (server.Vitals?.VaultProblem is { Length: > 0 } problem)
        {
            json.Name("VaultProblem"u8);
            json.String(problem);
        }

        if (server.Vitals is { Peerings: { } peerings, Gateways: { } gateways })
        {
            json.Name("Peerings"u8);
            peerings.Write(json);
            json.Name("Gateways"u8);
            gateways.Write(json);
        }

        if (server.Vitals?.Replicas is { } replicas)
        {
            json.Name("Replicas"u8);
            replicas.Write(json);
        }

        json.EndObject();
    }

    private static void Write(GoJsonWriter json, DiskUsage? disk)
    {
        if (disk is null)
        {
            json.Null();
            return;
        }

        json.BeginObject();
        json.Name("TotalBytes"u8);
        json.Number(disk.TotalBytes);
        json.Name("FreeBytes"u8);
        json.Number(disk.FreeBytes);
        json.Name("Full"u8);
        json.Bool(disk.IsFull);
        json.Name("Stalled"u8);
        json.Bool(disk.IsStalled);
        json.EndObject();
    }

    private static void Write(GoJsonWriter json, MemoryUsage? memory)
    {
        if (memory is null)
        {
            json.Null();
            return;
        }

        json.BeginObject();
        json.Name("LimitBytes"u8);
        json.Number(memory.LimitBytes);
        json.Name("DataBytes"u8);
        json.Number(memory.DataBytes);
        json.Name("DataBytesMax"u8);
        json.Number(memory.DataBytesMax);
        json.Name("RefusedWrites"u8);
        json.Number(memory.RefusedWrites);
        json.Name("LastRefusal"u8);
        WriteTime(json, memory.LastRefusal);
        json.EndObject();
    }

    private static void WriteTime(GoJsonWriter json, DateTimeOffset? time)
    {
        if (time is { } known)
        {
            json.String(known.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture));
        }
        else
        {
            json.Null();
        }
    }

    private static string TextOf(ServerRole role) => role switch
    {
        ServerRole.Leader => "leader",
        ServerRole.Follower => "follower",
        ServerRole.Candidate => "candidate",
        _ => "unknown",
    };
}

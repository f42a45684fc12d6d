using System.Text.Json.Serialization;

namespace K8sConsul.Contracts.Model;

/// <summary>Another cluster, whose exported services can be asked for here.</summary>
public sealed class Peering
{
    public string ID { get; set; } = string.Empty;

    public string Name { get; set; } = string.Empty;

    public Dictionary<string, string>? Meta { get; set; }

    /// <summary><c>PENDING</c>, <c>ACTIVE</c>, <c>FAILING</c> or <c>TERMINATED</c>.</summary>
    public string State { get; set; } = string.Empty;

    public string PeerID { get; set; } = string.Empty;

    public List<string>? PeerCAPems { get; set; }

    public string PeerServerName { get; set; } = string.Empty;

    public List<string>? PeerServerAddresses { get; set; }

    /// <summary>The trust domain of the peer's mesh. Null until the clusters have exchanged their roots.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PeerTrustDomain { get; set; }

    public PeeringStreamStatus StreamStatus { get; set; } = new();

    public ulong CreateIndex { get; set; }

    public ulong ModifyIndex { get; set; }
}

public sealed class PeeringStreamStatus
{
    public List<string>? ImportedServices { get; set; }

    public List<string>? ExportedServices { get; set; }

    /// <summary>Null for never.</summary>
    public DateTimeOffset? LastHeartbeat { get; set; }

    public DateTimeOffset? LastReceive { get; set; }

    public DateTimeOffset? LastSend { get; set; }
}

public sealed class PeeringTokenRequest
{
    public string PeerName { get; set; } = string.Empty;

    /// <summary>Where the other cluster reaches this one, in place of the servers' own addresses.</summary>
    public List<string>? ServerExternalAddresses { get; set; }

    public Dictionary<string, string>? Meta { get; set; }
}

public sealed class PeeringTokenResponse
{
    public string PeeringToken { get; set; } = string.Empty;
}

public sealed class PeeringEstablishRequest
{
    public string PeerName { get; set; } = string.Empty;

    public string PeeringToken { get; set; } = string.Empty;

    /// <summary>Where the other cluster reaches this one, in place of the servers' own addresses. Servers before 2.1 ignore it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public List<string>? ServerExternalAddresses { get; set; }

    public Dictionary<string, string>? Meta { get; set; }
}

/// <summary>How one cluster reaches the HTTP API of another, and with which secret. A peering token is one in Base64.</summary>
public sealed class PeeringInvitation
{
    /// <summary>PEM. Without any the system's authorities are trusted.</summary>
    public List<string> CA { get; set; } = [];

    /// <summary>URLs.</summary>
    public List<string> ServerAddresses { get; set; } = [];

    /// <summary>In the certificates of those servers; empty for the host of the address.</summary>
    public string ServerName { get; set; } = string.Empty;

    /// <summary>The ID that the inviting cluster has given the peering.</summary>
    public string PeerID { get; set; } = string.Empty;

    /// <summary>Of a token it is good for one call.</summary>
    public string EstablishmentSecret { get; set; } = string.Empty;

    public PeeringRemote Remote { get; set; } = new();
}

public sealed class PeeringRemote
{
    public string Datacenter { get; set; } = string.Empty;
}

/// <summary>The config entry <c>exported-services</c>.</summary>
public sealed class ExportedServices
{
    public const string EntryKind = "exported-services";

    /// <summary>Of the one entry that there is.</summary>
    public const string EntryName = "default";

    public string Kind { get; set; } = EntryKind;

    public string Name { get; set; } = EntryName;

    public List<ExportedService> Services { get; set; } = [];

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Dictionary<string, string>? Meta { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong CreateIndex { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ulong ModifyIndex { get; set; }
}

public sealed class ExportedService
{
    /// <summary><c>*</c> for all but <c>consul</c>.</summary>
    public string Name { get; set; } = string.Empty;

    public List<ServiceConsumer> Consumers { get; set; } = [];
}

public sealed class ServiceConsumer
{
    public string Peer { get; set; } = string.Empty;
}

/// <summary>A service with those who may ask for it.</summary>
public sealed class ResolvedExport
{
    public string Service { get; set; } = string.Empty;

    public ResolvedConsumers Consumers { get; set; } = new();
}

public sealed class ResolvedConsumers
{
    public List<string> Peers { get; set; } = [];
}

/// <summary>A service that a peer exports to this cluster.</summary>
public sealed class ImportedService
{
    public string Service { get; set; } = string.Empty;

    public string SourcePeer { get; set; } = string.Empty;
}

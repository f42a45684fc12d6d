using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>A running server or agent. It knows its configuration, and nothing of the operator's annotations.</summary>
internal sealed class ConsulProcess
{
    private readonly bool _sendsPlain;
    private readonly bool _acceptsPlain;
    private readonly bool _verifiesOutgoing;
    private readonly bool _verifiesIncoming;

    /// <param name="file">The settings of the ConfigMap.</param>
    /// <param name="secrets">The settings of the environment.</param>
    public ConsulProcess(SimulatedPod pod, DataDirectory data, JsonObject file, JsonObject secrets, TlsFiles? certificate)
    {
        Pod = pod;
        Data = data;
        Certificate = certificate;
        MountedCertificate = certificate;
        LogLevel = (string)file["log_level"]!;
        BootstrapExpect = (int?)file["bootstrap_expect"];
        AclPolicy = (string?)file["acl"]?["default_policy"];
        AgentToken = (string?)secrets["acl"]?["tokens"]?["agent"];
        ManagementToken = (string?)secrets["acl"]?["tokens"]?["initial_management"];
        _verifiesOutgoing = file.ContainsKey("verify_outgoing");
        _verifiesIncoming = file.ContainsKey("verify_incoming_rpc");

        // As KeyringFile.LoadOrCreate: a stored keyring is preferred to the configured key, and to none.
        List<string>? configured = (string?)secrets["encrypt"] is { } key ? [key] : null;
        Keyring = secrets.ContainsKey("disable_keyring_file") ? configured : data.Keyring ??= configured;
        _sendsPlain = Keyring is null || secrets.ContainsKey("encrypt_verify_outgoing");
        _acceptsPlain = Keyring is null || secrets.ContainsKey("encrypt_verify_incoming");
    }

    public SimulatedPod Pod { get; }

    public DataDirectory Data { get; }

    public string LogLevel { get; }

    public int? BootstrapExpect { get; }

    /// <summary>Null: it has no ACLs.</summary>
    public string? AclPolicy { get; }

    public string? AgentToken { get; }

    public string? ManagementToken { get; }

    /// <summary>The primary key is the first. Null: it has none.</summary>
    public List<string>? Keyring { get; }

    public TlsFiles? Certificate { get; set; }

    /// <summary>What a reload would read.</summary>
    public TlsFiles? MountedCertificate { get; set; }

    /// <summary>It has worked with a leader since it started.</summary>
    public bool HasJoined { get; set; }

    /// <summary>For some time, nothing could restart it or update its files.</summary>
    public bool HasLostKubelet { get; set; }

    public TlsStage Tls => (Certificate, _verifiesOutgoing, _verifiesIncoming) switch
    {
        (null, _, _) => TlsStage.Off,
        (_, _, true) => TlsStage.VerifyIncoming,
        (_, true, _) => TlsStage.VerifyOutgoing,
        _ => TlsStage.Certificates,
    };

    public GossipStage Gossip => (Keyring, _sendsPlain, _acceptsPlain) switch
    {
        (null, _, _) => GossipStage.Off,
        (_, true, _) => GossipStage.Accept,
        (_, _, true) => GossipStage.Send,
        _ => GossipStage.On,
    };

    public bool GossipsWith(ConsulProcess other) => IsUnderstoodBy(other) && other.IsUnderstoodBy(this);

    /// <returns>Why this process cannot work with a server, or null.</returns>
    public string? ObstacleTo(ConsulProcess server)
    {
        if (!GossipsWith(server))
        {
            return "their gossip keys or stages do not match";
        }

        return ConnectsTo(server) && (!Pod.IsServer || server.ConnectsTo(this)) ? null : "their certificates or stages of TLS do not match";
    }

    public override string ToString() =>
        $"image {Pod.Container.Image}, log level {LogLevel}, TLS {Tls}, gossip {Gossip}, ACLs {AclPolicy ?? "off"}";

    private bool IsUnderstoodBy(ConsulProcess other) => _sendsPlain ? other._acceptsPlain : other.Keyring?.Contains(Keyring![0]) == true;

    private bool ConnectsTo(ConsulProcess server)
    {
        if (!_verifiesOutgoing)
        {
            return !server._verifiesIncoming;
        }

        return server.Certificate is { } shown && Certificate!.Trusts(shown) && (!server._verifiesIncoming || shown.Trusts(Certificate));
    }
}

/// <summary>A certificate, and the CAs that its holder trusts.</summary>
internal sealed record TlsFiles(string Fingerprint, string Issuer, string[] Trusted)
{
    public static TlsFiles Parse(string certificate, string bundle)
    {
        using var own = X509Certificate2.CreateFromPem(certificate);
        return new TlsFiles(own.GetCertHashString(HashAlgorithmName.SHA256), own.Issuer, SubjectsIn(bundle));
    }

    public static string[] SubjectsIn(string bundle)
    {
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(bundle);
        return [.. authorities.Select(static ca => ca.Subject)];
    }

    public bool Trusts(TlsFiles other) => Trusted.Contains(other.Issuer);
}

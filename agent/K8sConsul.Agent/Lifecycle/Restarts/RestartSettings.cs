using System.Security.Cryptography;
using K8sConsul.Agent.Configuration;
using K8sConsul.Go;
using K8sConsul.Gossip;

namespace K8sConsul.Agent.Lifecycle.Restarts;

/// <summary>
/// How the agent restarts without a gap in service discovery; all off by default. These are environment variables because the operator
/// also runs older images, which would refuse unknown flags and keys.
/// </summary>
/// <param name="NodeIdSeed">Text from which a new node ID is derived; empty for none.</param>
/// <param name="ShutdownDelay">How long the agent keeps serving after SIGTERM.</param>
/// <param name="Grace">How long after SIGTERM the leader keeps a client's services.</param>
/// <param name="RegistratorWait">How long the first sync waits for the registrator; zero if there is none.</param>
internal sealed record RestartSettings(string NodeIdSeed, TimeSpan ShutdownDelay, TimeSpan Grace, TimeSpan RegistratorWait)
{
    public const string DnsReserveVariable = "K8SCONSUL_DNS_RESERVE";

    private const string GraceVariable = "K8SCONSUL_RESTART_GRACE";

    /// <summary>Leaves time for a last sync within the 15 seconds that a graceful shutdown may take.</summary>
    private static readonly TimeSpan ShutdownDelayMax = TimeSpan.FromSeconds(10);

    /// <summary>See <see cref="RestartTags.Run"/>. Empty without a grace.</summary>
    public string RunId { get; } = Grace > TimeSpan.Zero ? RandomNumberGenerator.GetHexString(stringLength: 8, lowercase: true) : "";

    public bool Drains => ShutdownDelay > TimeSpan.Zero || Grace > TimeSpan.Zero;

    public bool HasRegistrator => RegistratorWait > TimeSpan.Zero;

    /// <summary>Whether a client agent keeps the DNS reserve, and stays ready, for the time when all servers are down.</summary>
    public bool HasDnsReserve { get; init; }

    /// <exception cref="AgentFailedException">A variable has an invalid value.</exception>
    public static RestartSettings Read(Func<string, string?> environment, bool isServer)
    {
        var settings = new RestartSettings(
            environment("K8SCONSUL_NODE_ID_SEED") ?? string.Empty,
            Duration("K8SCONSUL_SHUTDOWN_DELAY", ShutdownDelayMax),
            Duration(GraceVariable, RestartTags.GraceMax),
            Duration("K8SCONSUL_REGISTRATOR_WAIT", RestartTags.GraceMax))
        {
            HasDnsReserve = Switch(DnsReserveVariable),
        };
        if (isServer && settings.HasDnsReserve)
        {
            throw new AgentFailedException($"{DnsReserveVariable} can only be used on a client agent");
        }

        // A server that has lost its data must not return as the same Raft peer, and its failure must show at once.
        return isServer && (settings.NodeIdSeed.Length > 0 || settings.Grace > TimeSpan.Zero)
            ? throw new AgentFailedException($"K8SCONSUL_NODE_ID_SEED and {GraceVariable} can only be used on a client agent")
            : settings;

        bool Switch(string name) => environment(name) switch
        {
            null or "" or "false" => false,
            "true" => true,
            string text => throw new AgentFailedException($"{name} must be true or false, not {GoText.Quote(text)}"),
        };

        TimeSpan Duration(string name, TimeSpan max) =>
            environment(name) is not { Length: > 0 } text ? TimeSpan.Zero
            : GoDuration.TryParse(text, out TimeSpan value, out _) && value >= TimeSpan.Zero && value <= max ? value
            : throw new AgentFailedException($"{name} must be a duration from 0s to {GoDuration.Format(max)}, not {GoText.Quote(text)}");
    }
}

using K8sConsul.State.Records;

namespace K8sConsul.Clustering.Sync;

/// <summary>How a check finds out its status.</summary>
public enum CheckKind
{
    /// <summary>No kind is given.</summary>
    None,
    Ttl,
    Http,
    Tcp,
    Udp,
    Grpc,
    H2Ping,
    Docker,
    OsService,
    Script,
    Alias,
}

/// <summary>What an agent makes of a check's definition. The catalog judges by <see cref="CheckDefinitionRecord.Kind"/> instead.</summary>
public static class CheckKinds
{
    /// <summary>What the agent runs. Where several kinds are given the order is Consul's, and the others are ignored.</summary>
    public static CheckKind KindToRun(this CheckDefinitionRecord check) =>
        check.Ttl > TimeSpan.Zero ? CheckKind.Ttl
        : check.Http.Length > 0 ? CheckKind.Http
        : check.Tcp.Length > 0 ? CheckKind.Tcp
        : check.Udp.Length > 0 ? CheckKind.Udp
        : check.Grpc.Length > 0 ? CheckKind.Grpc
        : check.IsScript && check.DockerContainerId.Length > 0 ? CheckKind.Docker
        : check.OsService.Length > 0 ? CheckKind.OsService
        : check.IsScript ? CheckKind.Script
        : check.H2Ping.Length > 0 ? CheckKind.H2Ping
        : check.IsAlias ? CheckKind.Alias
        : CheckKind.None;

    /// <summary>The word that the API reports as the check's type.</summary>
    public static string TypeName(this CheckKind kind) => kind switch
    {
        CheckKind.Ttl => "ttl",
        CheckKind.Http => "http",
        CheckKind.Tcp => "tcp",
        CheckKind.Udp => "udp",
        CheckKind.Grpc => "grpc",
        CheckKind.H2Ping => "h2ping",
        CheckKind.Docker => "docker",
        CheckKind.OsService => "os_service",
        CheckKind.Script => "script",
        CheckKind.Alias => "alias",
        _ => "",
    };
}

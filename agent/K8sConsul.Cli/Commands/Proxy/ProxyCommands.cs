using K8sConsul.Cli.Commands.Nomad;

namespace K8sConsul.Cli.Commands.Proxy;

/// <summary>The commands that run and set up the proxy, for <see cref="CommandTable"/>.</summary>
internal static class ProxyCommands
{
    public static IReadOnlyList<KeyValuePair<string, string>> Entries =>
    [
        new("connect envoy", "Prints the file with which Nomad starts our proxy"),
        new("connect proxy", "Runs a sidecar proxy or an ingress gateway"),
        new("connect proxy explain", "Shows what a running API gateway would do with a request"),
        new("connect proxy status", "Shows the routes, instances and traffic of a running proxy"),
        new("connect redirect-traffic", "Redirects traffic through a transparent proxy"),
    ];

    public static Command? Create(string name, Terminal terminal) => name switch
    {
        "connect envoy" => new EnvoyCommand(terminal),
        "connect proxy" => new ProxyCommand(terminal),
        "connect proxy explain" => new ProxyExplainCommand(terminal),
        "connect proxy status" => new ProxyStatusCommand(terminal),
        "connect redirect-traffic" => new RedirectTrafficCommand(terminal),
        _ => null,
    };
}

namespace K8sConsul.Cli.Commands.Proxy;

/// <summary>Names the replacement, whichever of Consul's flags are given.</summary>
internal sealed class EnvoyCommand(Terminal terminal) : Command(terminal)
{
    private const string Explanation = """
        Envoy and xDS are not supported. Our own proxy handles TCP, HTTP and gRPC:

              $ consul connect proxy -sidecar-for SERVICE_ID
              $ consul connect proxy -gateway=mesh -register -address IP:PORT

          It also runs terminating, ingress and API gateways, with the same flags.
        """;

    protected override string UsageText => $"Usage: consul connect envoy\n\n  {Explanation}\n";

    public override int Run(IReadOnlyList<string> arguments) => Execute(arguments);

    protected override int Execute(IReadOnlyList<string> arguments) => FailWithLines("==> " + Explanation);
}

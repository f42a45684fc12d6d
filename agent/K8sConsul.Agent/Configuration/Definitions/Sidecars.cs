using K8sConsul.Go;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Configuration.Definitions;

/// <summary>Derives the registration of a sidecar proxy from the <c>sidecar_service</c> of its parent.</summary>
internal static class Sidecars
{
    public const string Suffix = "-sidecar-proxy";
    private const string Loopback = "127.0.0.1";
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    public static string IdOf(string parentId) => parentId + Suffix;

    /// <returns>The first rule that the parent's sidecar breaks, or null.</returns>
    public static string? Validate(ServiceDefinition parent) => parent.Sidecar switch
    {
        { Record.Id.Length: > 0 } => GoMultiError.Text(["A SidecarService cannot specify an ID as this is managed by the agent"]),
        { Sidecar: not null } => GoMultiError.Text(["A SidecarService cannot have a nested SidecarService"]),
        _ => Preview(parent)?.Validate() is { } wrong ? "Invalid SidecarService: " + wrong : null,
    };

    /// <summary>The sidecar before a port is allocated, for validation and authorization; null if the parent has none.</summary>
    public static ServiceDefinition? Preview(ServiceDefinition parent) =>
        parent.Sidecar is { } given ? Complete(parent, given, allocatedPort: 1) : null;

    /// <param name="allocatedPort">Used unless <paramref name="given"/> has a port.</param>
    public static ServiceDefinition Complete(ServiceDefinition parent, ServiceDefinition given, int allocatedPort)
    {
        (ServiceRecord own, ServiceRecord inherited) = (given.Record, parent.Record);
        ProxyRecord proxy = Complete(parent, own.Proxy ?? ProxyRecord.Empty);
        ServiceRecord record = own with
        {
            Kind = Or(own.Kind, "connect-proxy"),
            Id = IdOf(parent.Id),
            Service = Or(own.Service, parent.Name + Suffix),
            Address = Or(own.Address, inherited.Address),
            Port = NeedsPort(given) ? allocatedPort : own.Port,
            Tags = own.Tags.Count > 0 ? own.Tags : inherited.Tags,
            Meta = own.Meta is { Count: > 0 } ? own.Meta : inherited.Meta,
            Locality = own.Locality ?? inherited.Locality,
            Proxy = proxy,
        };
        string listener = HostAndPort(Or(record.Address, proxy.LocalServiceAddress), record.WithDefaultPort().Port);
        return new ServiceDefinition(record)
        {
            IsSidecar = true,
            Token = Or(given.Token, parent.Token),
            Checks = given.Checks.Length > 0 ? given.Checks :
            [
                Check("Connect Sidecar Listening", new() { Tcp = listener, Interval = CheckInterval }),
                Check("Connect Sidecar Aliasing " + parent.Id, new() { AliasService = parent.Id }),
            ],
        };
    }

    public static bool NeedsPort(ServiceDefinition given) => given.Record is { Port: < 1, Ports.Count: 0 };

    /// <summary>Where the agent reaches a listener of a local proxy, which may have no address of its own.</summary>
    public static string HostAndPort(string host, int port) => FormattableString.Invariant(
        $"{(host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : Or(host, Loopback))}:{port}");

    private static ProxyRecord Complete(ServiceDefinition parent, ProxyRecord given)
    {
        ProxyRecord proxy = given with
        {
            DestinationServiceName = Or(given.DestinationServiceName, parent.Name),
            DestinationServiceId = Or(given.DestinationServiceId, parent.Id),
            LocalServiceSocketPath = Or(given.LocalServiceSocketPath, given.LocalServicePort > 0 ? "" : parent.Record.SocketPath),
        };
        return proxy.LocalServiceSocketPath.Length > 0 ? proxy : proxy with
        {
            LocalServiceAddress = Or(given.LocalServiceAddress, Loopback),
            LocalServicePort = given.LocalServicePort > 0 ? given.LocalServicePort : parent.Record.WithDefaultPort().Port,
        };
    }

    private static CheckDefinition Check(string name, CheckDefinitionRecord run) =>
        new(CheckDefinition.Empty.Record with { Name = name, Definition = run });

    private static string Or(string given, string fallback) => given.Length > 0 ? given : fallback;
}

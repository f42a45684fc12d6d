using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using static K8sConsul.Go.GoText;

namespace K8sConsul.Cli.Commands.Intentions;

/// <summary><c>consul connect expose</c>: adds a service to an ingress gateway, and an intention from the gateway to it.</summary>
internal sealed class ExposeCommand : IntentionCommand
{
    private readonly Flag<string> _gateway;
    private readonly Flag<string> _service;
    private readonly Flag<long> _port;
    private readonly Flag<string> _protocol;
    private readonly ListFlag<string> _hosts;

    public ExposeCommand(Terminal terminal)
        : base(terminal)
    {
        _gateway = Flags.String("ingress-gateway", "The gateway's service name. Required.");
        _service = Flags.String("service", "The service to expose. Required.");
        _port = Flags.Int("port", "The port of the gateway's listener. Required.");
        _protocol = Flags.String("protocol", "The service's protocol: tcp (the default), http, http2 or grpc.", ServiceProtocols.Tcp);
        _hosts = Flags.Strings("host", "A host name that the gateway routes to the service. Repeatable.");
    }

    protected override ArgumentUse ArgumentUse => ArgumentUse.Ignored;

    protected override string UsageText => """
        Usage: consul connect expose [options]

          Adds a service to a listener of an ingress gateway. If there is no intention
          from the gateway to the service, it also creates an allow intention.

              $ consul connect expose -ingress-gateway edge -service web -port 8080

        """;

    protected override int Execute(ConsulClient client, IReadOnlyList<string> arguments)
    {
        Require(_service.Value.Length > 0, "A service name must be given via the -service flag.");
        Require(_gateway.Value.Length > 0, "An ingress gateway service must be given via the -ingress-gateway flag.");
        Require(_port.Value != 0, "A port must be provided via the -port flag.");
        Require(_port.Value is > 0 and <= ushort.MaxValue, "The port must be between 1 and 65535.");
        (string gateway, string service) = (ServiceName(_gateway.Value), ServiceName(_service.Value));

        IngressGatewayEntry entry = WithService(ReadGateway(client, gateway), service);
        Require(
            Send(client, ConfigEntryApi.Set(MeshJson.Serialize(entry), entry.ModifyIndex), "Error writing ingress config entry"),
            "Ingress config entry was changed while attempting to update, please try again.");
        Terminal.Print($"Successfully updated config entry for ingress service {Quote(gateway)}");

        Intention intention = Between(gateway, service) with { Action = Intention.Allow };
        string pair = $"{Quote(gateway)} -> {Quote(service)}";
        if (Find(client, intention) is { } stored)
        {
            Require(stored.Action != Intention.Deny, $"An intention denies {pair}. Change it with \"consul intention create -replace\".");
            return Print("Intention already exists for " + pair);
        }

        Send(client, IntentionApi.Create(MeshJson.Serialize(intention)), "Error creating intention");
        return Print("Successfully set up intention for " + pair);
    }

    /// <summary>Decodes strictly: a field unknown to this version would be lost when the entry is written back.</summary>
    private static IngressGatewayEntry ReadGateway(ConsulClient client, string name) =>
        Attempt("Error fetching existing ingress gateway configuration", () =>
            client.Send(ConfigEntryApi.Get(ConfigEntryKinds.IngressGateway, name)).Value is { } json
                ? MeshTree.DecodeEntry(MeshJson.ToTree(json)) as IngressGatewayEntry ?? throw new MeshFormatException("unexpected kind")
                : new IngressGatewayEntry { Name = name });

    private static T[] Replace<T>(IReadOnlyList<T> items, T? old, T replacement)
        where T : class =>
        old is null ? [.. items, replacement] : [.. items.Select(item => ReferenceEquals(item, old) ? replacement : item)];

    private IngressGatewayEntry WithService(IngressGatewayEntry entry, string name)
    {
        string protocol = _protocol.Value.ToLowerInvariant();
        IngressListener? oldListener = entry.Listeners.FirstOrDefault(listener => listener.Port == _port.Value);
        IngressListener listener = oldListener ?? new() { Port = (int)_port.Value, Protocol = protocol };
        Require(
            listener.Protocol == protocol,
            $"Listener on port {listener.Port} already configured with conflicting protocol {Quote(listener.Protocol)}");

        IngressService? oldService = listener.Services.FirstOrDefault(service => service.Name == name);
        if (oldService is not null)
        {
            Terminal.Print($"Updating service definition for {Quote(name)} on listener with port {listener.Port}");
        }

        IngressService service = (oldService ?? new()) with { Name = name, Hosts = _hosts.Values };
        listener = listener with { Services = Replace(listener.Services, oldService, service) };
        return entry with { Listeners = Replace(entry.Listeners, oldListener, listener) };
    }
}

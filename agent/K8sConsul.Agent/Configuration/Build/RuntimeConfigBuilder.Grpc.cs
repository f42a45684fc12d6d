using System.Net;
using K8sConsul.Addresses;

namespace K8sConsul.Agent.Configuration;

/// <summary>Where the gRPC ports listen.</summary>
internal sealed partial class RuntimeConfigBuilder
{
    /// <summary>The port serves private keys in plain text, so only <c>addresses.grpc</c> takes it off loopback.</summary>
    private List<ClientEndpoint> GrpcListeners(List<IPAddress> client, int port)
    {
        List<IPAddress> loopback = client.FindAll(IPAddress.IsLoopback);
        return Listeners(_values, "grpc", loopback.Count > 0 ? loopback : [IPAddress.Loopback], port);
    }

    /// <summary>Releases before 2.2 ignored these settings, so a mistake in them closes the port and does not stop the agent.</summary>
    private (List<ClientEndpoint> Listeners, string? Mistake) GrpcTlsListeners(List<IPAddress> client)
    {
        var values = new ValueReader(new AddressTemplate(_host.Interfaces));
        long? port = _settings.Section("ports").Integer("grpc_tls");
        List<ClientEndpoint> listeners = Listeners(values, "grpc_tls", client, values.Port("ports.grpc_tls", port));
        TlsEndpointConfig tls = new TlsSettings(_settings, values.Mistakes).Grpc();
        if (values.Mistakes.Any)
        {
            string mistake = string.Join("; ", values.Mistakes.All);
            _warnings.AddLoss($"the gRPC port with TLS stays closed: {mistake}");
            return ([], port > 0 ? mistake : null);
        }

        if (listeners.Count > 0 && tls.VerifyIncoming && !_settings.Section("tls").Section("grpc").Has("verify_incoming"))
        {
            _warnings.Add(
                "ports.grpc_tls: the port inherits verify_incoming, but Nomad's proxies have no client certificate; "
                + "set tls.grpc.verify_incoming");
        }

        return (listeners, null);
    }
}

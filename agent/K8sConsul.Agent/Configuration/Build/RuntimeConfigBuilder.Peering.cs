namespace K8sConsul.Agent.Configuration;

/// <summary>The port for peered clusters.</summary>
internal sealed partial class RuntimeConfigBuilder
{
    /// <summary>The port listens on <c>bind_addr</c> by default, because it exists so that <c>client_addr</c> can stay private.</summary>
    private AddressConfig WithPeeringPort(AddressConfig addresses, TlsConfig tls)
    {
        int port = _values.Port("ports.peering", _settings.Section("ports").Integer("peering"));
        if (port <= 0)
        {
            return addresses;
        }

        if (!Flag("server") || _settings.Section("peering").Flag("enabled") != true)
        {
            _warnings.Add("ports.peering has no effect, because only a server with peering.enabled opens that port");
            return addresses;
        }

        List<ClientEndpoint> listeners = Listeners(_values, "peering", [addresses.Bind], port);
        if (listeners.Exists(static listener => listener.IsUnixSocket))
        {
            throw new ConfigRefusedException("addresses.peering cannot be a unix socket");
        }

        return addresses with
        {
            Peering = listeners.ConvertAll(static listener => listener.Address!),
            PeeringUsesTls = tls.HttpsHasCertificate,
        };
    }
}

using System.Collections.Immutable;
using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Mesh.ApiEntries;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Gateways.Api;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Compilation;

internal sealed partial class ConfigCompiler
{
    /// <summary>Compiles an API gateway whose model does not come with the feed.</summary>
    /// <param name="feed">Names the gateway, and has the upstreams of its mesh backends once the agent has sent them.</param>
    /// <param name="loaded">The certificates that are no files, by name.</param>
    public static ProxyConfig Compile(ProxyFeed feed, GatewayModel model, IReadOnlyDictionary<string, ServerCertificate> loaded)
    {
        var compiler = new ConfigCompiler(feed);
        AccessLogConfig? accessLog = model.AccessLogs is { Enabled: true } logs ? new AccessLogConfig(logs, compiler._warnings) : null;
        JwtProvider[] jwtProviders = JwtProviderCompiler.Compile(model, compiler._warnings);
        ProxyConfig config = compiler.Complete(compiler.AddApiGateway(model, loaded), jwtProviders);
        return config with { AccessLog = accessLog ?? config.AccessLog };
    }

    /// <summary>A configuration without listeners, which has the clusters of these backends.</summary>
    public static ProxyConfig CompileBackends(ProxyFeed feed, IReadOnlyList<GatewayBackend> backends)
    {
        var compiler = new ConfigCompiler(feed);
        var tables = new BackendCompiler(new GatewayModel { Backends = backends }, feed, compiler._routes, tls: null);
        foreach (GatewayBackend backend in backends)
        {
            _ = tables.Find(backend.Name);
        }

        return compiler.Complete(feed.Service.Service, jwtProviders: []);
    }

    /// <summary>The model of a gateway on a machine.</summary>
    private GatewayModel ModelOfEntries()
    {
        if (ApiGatewayEntries.Find(_feed.Service.Service, new ConfigEntrySet(_feed.Entries)) is { } entries)
        {
            return entries.ToModel(_warnings);
        }

        _warnings.Add($"this gateway has no listeners, because there is no api-gateway entry with the name {_feed.Service.Service}");
        return new GatewayModel();
    }

    /// <summary>Adds the listeners of an API gateway.</summary>
    /// <param name="loaded">Null for a model from config entries, whose certificates are files.</param>
    /// <returns>The name of the gateway's service.</returns>
    private string AddApiGateway(GatewayModel model, IReadOnlyDictionary<string, ServerCertificate>? loaded = null)
    {
        bool isFromEntries = loaded is null;
        loaded ??= ImmutableDictionary<string, ServerCertificate>.Empty;
        var tls = new GatewayTlsCompiler(model, loaded, _warnings);
        var backends = new BackendCompiler(model, _feed, _routes, tls);
        var rules = new RuleCompiler(backends, _mesh.Http?.Incoming?.RequestNormalization, _warnings)
        {
            HasVariables = isFromEntries,
            IdentityHeaders = new IdentityHeaderIndex(model, backends),
            ExactGuards = model.ExactGuards || _settings.ExactGuards,
        };
        var hosts = new HostCompiler(rules);
        var edge = EdgeSettings.Of(model.Forwarding, _settings);
        foreach (IGrouping<int, GatewayListener> port in model.Listeners.GroupBy(static it => it.BindPort > 0 ? it.BindPort : it.Port))
        {
            AddAtGatewayAddresses(
                $"port {port.First().Port}", port.Key, address => ApiPort(address, [.. port], hosts, tls) with { Edge = edge });
        }

        return _feed.Service.Service;
    }

    private static ApiListenerConfig ApiPort(IPEndPoint address, GatewayListener[] listeners, HostCompiler hosts, GatewayTlsCompiler tls)
    {
        bool usesTls = Array.TrueForAll(listeners, static it => it.Tls is not null || it.Protocol == GatewayListener.Sni);
        bool isPlain = Array.TrueForAll(listeners, it => it.Tls is null && it.Protocol == listeners[0].Protocol);
        bool isKnown =
            Array.TrueForAll(listeners, static it => it.Protocol is GatewayListener.Http or GatewayListener.Tcp or GatewayListener.Sni);
        if (address.Port == 0 || !isKnown || !(usesTls || isPlain))
        {
            throw new FormatException("its listeners need a port, and one known protocol unless they all have TLS");
        }

        Protocol protocol = Array.Exists(listeners, static it => it.Protocol == GatewayListener.Http) ? Protocol.Http : Protocol.Tcp;
        return new ApiListenerConfig(address, protocol, usesTls, new(listeners.Select(ListenerOf), static it => it.Hostname))
        {
            OwnsClientCertHeader = tls.VerifiesClients,
        };

        VirtualListener ListenerOf(GatewayListener listener) => tls.AddTo(hosts.Compile(listener), listener.Tls);
    }
}

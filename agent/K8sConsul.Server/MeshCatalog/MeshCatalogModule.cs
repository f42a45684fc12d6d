using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Subscriptions;
using K8sConsul.State.Records;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.MeshCatalog;

/// <summary>The routes that the service mesh adds to the catalog.</summary>
internal sealed class MeshCatalogModule(ServerContext server) : IServerModule<MeshCatalogModule>
{
    public ProxyInputTopic ProxyInputs { get; } =
        new(server.Options.Mesh, server.Time, server.Loggers.CreateLogger<ProxyInputTopic>());

    public Topic[] Topics => [ProxyInputs, ProxyInputs.Directory];

    public static IEnumerable<ApiRoute> Routes(RouteBinder<MeshCatalogModule> bind)
    {
        var readsGateway = Permission.To(AclAccess.Read, AclResource.Service, static request => request.Argument);
        var sees = Permission.Filtered(AclResource.Service);
        return
        [
            new("/v1/catalog/gateway-services/", bind.Get(ApiScope.Read, readsGateway, static m => m.GatewayServicesAsync)),
            new(MeshCatalogPaths.ProxyInputs, bind.Get(ApiScope.Read, sees, static m => m.ProxyInputsAsync)) { IsInternal = true },
            new(MeshCatalogPaths.VirtualIp, bind.Get(ApiScope.Read, sees, static m => m.VirtualIpAsync)) { IsInternal = true },
        ];
    }

    public IEnumerable<LeaderDuty> LeaderDuties() =>
        [new("linked addresses", new LinkedAddressActivator(server.Store, server.LeaderLog, server.Formats, server.Time).RunAsync)];

    private ValueTask<ApiResponse> GatewayServicesAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string gateway = request.RequireArgument("Missing gateway name");
        return server.Reader.ReadAsync(
            request,
            (state, watches) => state.GatewayServices(gateway, watches),
            static links => links.Count == 0,
            links => links.Count == 0
                ? ApiResponse.Json(request, static json => json.Null())
                : ApiResponse.Json(request, json => RecordJson.WriteList(json, links, Write)),
            tellConsistency: true,
            cancellationToken);
    }

    private ValueTask<ApiResponse> ProxyInputsAsync(ApiRequest request, CancellationToken cancellationToken) => server.Reader.ReadAsync(
        request,
        (state, watches) => ProxyInputs.ReadForwarded(state.Whole, request.Query, watches),
        inputs => ApiResponse.Json(request, json =>
            RecordJson.WriteList(json, [.. inputs.Where(input => input.IsVisibleTo(request.Authorizer))], ProxyInput.Write)),
        tellConsistency: false,
        cancellationToken);

    private ValueTask<ApiResponse> VirtualIpAsync(ApiRequest request, CancellationToken cancellationToken) => server.Reader.ReadAsync(
        request,
        (state, watches) => state.VirtualIp(request.Argument, watches),
        static found => found is null ? ApiResponse.EmptyWithStatus(404) : ApiResponse.Text(200, found.Address.ToString()),
        tellConsistency: false,
        cancellationToken);

    private static void Write(GoJsonWriter json, GatewayService link)
    {
        json.BeginObject();
        WriteName("Gateway"u8, link.Gateway.Name);
        WriteName("Service"u8, link.Service);
        WriteText("GatewayKind"u8, link.Gateway.Kind);
        if (link.Listener is { } listener)
        {
            json.Name("Port"u8);
            json.Number(listener.Port);
            WriteText("Protocol"u8, listener.Protocol);
        }

        if (link.Hosts.Count > 0)
        {
            json.Name("Hosts"u8);
            RecordJson.WriteTexts(json, link.Hosts);
        }

        WriteText("CAFile"u8, link.Link?.CaFile);
        WriteText("CertFile"u8, link.Link?.CertFile);
        WriteText("KeyFile"u8, link.Link?.KeyFile);
        WriteText("SNI"u8, link.Link?.Sni);
        if (link.FromWildcard)
        {
            json.Name("FromWildcard"u8);
            json.Bool(value: true);
        }

        json.Name("CreateIndex"u8);
        json.Number(link.Gateway.ModifyIndex);
        json.Name("ModifyIndex"u8);
        json.Number(link.Gateway.ModifyIndex);
        json.EndObject();

        void WriteName(ReadOnlySpan<byte> member, string name)
        {
            json.Name(member);
            json.BeginObject();
            WriteText("Name"u8, name);
            json.EndObject();
        }

        void WriteText(ReadOnlySpan<byte> member, string? text)
        {
            if (!string.IsNullOrEmpty(text))
            {
                json.Name(member);
                json.String(text);
            }
        }
    }
}

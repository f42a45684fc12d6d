using System.Globalization;
using System.Text;
using K8sConsul.Api;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Server.Certificates.Vault;
using K8sConsul.Server.Modules;
using K8sConsul.State;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Certificates;

/// <summary><c>/v1/connect/ca/roots</c>, <c>/v1/connect/ca/configuration</c> and the <see cref="CaStatus"/>.</summary>
/// <param name="sendToLeader">Sends a request from this server to the leader of its own datacenter.</param>
internal sealed class CaEndpoints(
    ServerContext server, CaStateCache states, CaManager manager, IngressDnsNames ingressNames, ApiHandler sendToLeader)
{
    private const string Disabled = "Connect must be enabled in order to use this endpoint";
    private const string NotInitialized = "CA has not finished initializing";

    private static readonly TimeSpan ReplicationTimeout = TimeSpan.FromSeconds(5);

    public static void RequireEnabled(ServerContext server)
    {
        if (!server.Options.Mesh.IsEnabled)
        {
            throw ApiRefusedException.Failed(Disabled);
        }
    }

    /// <summary>Asks the leader to create the mesh CA, and waits until this server's state has it.</summary>
    /// <exception cref="ApiRefusedException">The CA cannot be created now.</exception>
    public async Task EnsureInitializedAsync(CancellationToken cancellationToken)
    {
        RequireEnabled(server);
        while (!states.Current.IsInitialized)
        {
            using var watches = new WatchSet();
            _ = server.Store.Current.CaIndex(watches);
            var request = new ApiRequest { Method = "PUT", Path = CaRpc.InitializePath, Source = server.Source };
            await CaRpc.SendAsync(sendToLeader, request, cancellationToken).ConfigureAwait(false);
            try
            {
                Task replicated = states.Current.IsInitialized ? Task.CompletedTask : watches.Signalled;
                await replicated.WaitAsync(ReplicationTimeout, server.Time, cancellationToken).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                throw ApiRefusedException.Failed(NotInitialized);
            }
        }
    }

    public async ValueTask<ApiResponse> RootsAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        bool asPem = false;
        if (request.Query["pem"] is { Length: > 0 } pem && !GoNumber.TryParseBool(pem, out asPem))
        {
            throw ApiRefusedException.BadRequest("The 'pem' query parameter must be a boolean value");
        }

        if (server.Options is { Mesh.IsEnabled: false, SignsForClients: false })
        {
            throw new ApiRefusedException(500, Disabled, withReadMeta: true);
        }

        // Clusters without a mesh read the root of auto_encrypt here.
        if (states.Current.Roots.Count == 0)
        {
            await EnsureInitializedAsync(cancellationToken).ConfigureAwait(false);
        }

        return await server.Reader.ReadAsync(
            request,
            (view, watches) => (view.Whole.CaIndex(watches), states.In(view.Whole)),
            ca => ca.Roots.Count == 0 ? throw ApiRefusedException.Failed(NotInitialized)
                : asPem ? ApiResponse.Bytes(
                    200, "application/pem-certificate-chain", Encoding.UTF8.GetBytes(CaCertificates.Bundle(ca.Roots)))
                : ApiResponse.Json(request, json => CaRootsJson.Write(json, ca.ClusterId, ca.Roots)),
            tellConsistency: false,
            cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<ApiResponse> StatusAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        if (request.Query["initialize"] == "true")
        {
            await EnsureInitializedAsync(cancellationToken).ConfigureAwait(false);
        }

        return await server.Reader.ReadAsync(
            request,
            (view, watches) => ReadStatus(view.Whole, watches),
            static status => ApiResponse.Bytes(200, "application/msgpack", status.Encode()),
            tellConsistency: false,
            cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<ApiResponse> GetConfigurationAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        await EnsureInitializedAsync(cancellationToken).ConfigureAwait(false);
        CaConfigurationRecord config = states.Current.Records.Configuration ?? throw ApiRefusedException.Failed(NotInitialized);
        return ApiResponse.Json(request, json => CaConfigurationJson.Write(json, config));
    }

    public async ValueTask<ApiResponse> SetConfigurationAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        RequireEnabled(server);
        ulong? cas = !request.Query.Has("cas") ? null
            : ulong.TryParse(request.Query["cas"], NumberStyles.None, CultureInfo.InvariantCulture, out ulong index) ? index
            : throw ApiRefusedException.BadRequest("Invalid cas index");
        await manager.ConfigureAsync(
            stored => cas is null || cas == (stored?.ModifyIndex ?? 0)
                ? ReadConfiguration(request, stored)
                : throw ApiRefusedException.Failed("ModifyIndex did not match existing"),
            cancellationToken).ConfigureAwait(false);
        return ApiResponse.Empty();
    }

    private (ulong Index, CaStatus Status) ReadStatus(StateSnapshot state, WatchSet? watches)
    {
        CaState ca = states.In(state);
        (ulong gatewaysIndex, RadixRange<ConfigEntry> gateways) = state.ConfigEntries(ConfigEntryKinds.IngressGateway, watches);
        ulong index = Math.Max(1, Math.Max(state.CaIndex(watches), gatewaysIndex));
        var digests = gateways.OfType<IngressGatewayEntry>().ToDictionary(
            static gateway => CaStatus.Digest([gateway.Name]),
            gateway => CaStatus.Digest(ingressNames.Of(gateway)),
            StringComparer.Ordinal);
        return (index, new CaStatus(index, ca.Index, ca.ClusterId, ca.IsInitialized ? ca.Roots : [], digests));
    }

    private CaConfigurationRecord ReadConfiguration(ApiRequest request, CaConfigurationRecord? stored)
    {
        CaConfigurationRecord config = CaConfigurationJson.Read(request.Body.Span, stored);
        new AllowedAddresses(server.Options.Mesh).CheckChange(
            CaSettings.Parse(config.Provider, config.Config).Vault,
            CaSettings.ReadStored(stored?.Config ?? string.Empty).Vault);
        return config;
    }
}

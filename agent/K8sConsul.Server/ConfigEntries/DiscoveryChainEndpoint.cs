using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Server.Reading;
using K8sConsul.State;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.ConfigEntries;

/// <summary><c>/v1/discovery-chain/:service</c>. A POST is a read too; its body holds an upstream's overrides.</summary>
/// <param name="ensureCa">Returns when the CA exists, whose trust domain is part of each target's SNI name.</param>
internal sealed class DiscoveryChainEndpoint(StateReader reader, string datacenter, Func<CancellationToken, Task> ensureCa)
{
    public async ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        if (request.Argument.Length == 0)
        {
            throw ApiRefusedException.BadRequest("Bad request: Missing chain name");
        }

        var wanted = new ChainRequest(request.Argument, datacenter, TrustDomain: string.Empty)
        {
            EvaluateInDatacenter = request.Query["compile-dc"],
            Overrides = request.Method == "POST" ? ParseOverrides(request.Body.Span) : new(),
        };
        await ensureCa(cancellationToken).ConfigureAwait(false);
        return await reader.ReadAsync(
            request,
            (state, watches) => Compile(state.Whole, wanted, watches),
            chain => MeshResponses.Of(request, new DiscoveryChainResponse { Chain = chain }),
            tellConsistency: true,
            cancellationToken).ConfigureAwait(false);
    }

    private static (ulong Index, DiscoveryChain Chain) Compile(StateSnapshot state, ChainRequest wanted, WatchSet? watches)
    {
        (ulong caIndex, string trustDomain) = state.TrustDomain(watches);
        (ulong addressIndex, VirtualIpRecord? address) = state.VirtualIp(wanted.Service, watches);
        ChainRequest request = wanted with { TrustDomain = trustDomain };
        if (!ChainCompiler.TryCompile(state.ConfigEntryView(watches), request, out DiscoveryChain? chain, out string? error))
        {
            throw new ApiRefusedException(500, error, withReadMeta: true);
        }

        ulong index = Math.Max(state.ConfigEntriesIndex, Math.Max(caIndex, addressIndex));
        return (index, address is null ? chain : chain with { AutoVirtualIps = [address.Address.ToString()] });
    }

    private static ChainOverrides ParseOverrides(ReadOnlySpan<byte> body)
    {
        try
        {
            ChainOverrides overrides = MeshJson.Parse<ChainOverrides>(body);
            return overrides.OverrideMeshGateway.Mode is "" or "none" or "local" or "remote"
                ? overrides
                : throw ApiRefusedException.BadRequest("Invalid OverrideMeshGateway.Mode parameter");
        }
        catch (MeshFormatException failure)
        {
            throw ApiRefusedException.BadRequest("Bad request: Request decoding failed: " + failure.Message);
        }
    }
}

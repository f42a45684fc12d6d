using System.Globalization;
using System.Text;
using Grpc.Core;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Agent.Diagnostics.Serving;

/// <summary>Serves a GET request as the HTTP port would, with the token and the origin of another request.</summary>
internal delegate ValueTask<ApiResponse> ReadOnBehalf(ApiRequest caller, string path, ApiQuery query, CancellationToken cancellationToken);

/// <summary>Reads the agent's own API for a caller, who thus learns nothing that it could not read itself.</summary>
internal sealed class InProcessReader(ApiRequest caller, ReadOnBehalf serve, MemoryBudget budget) : IAgentReader
{
    private static readonly Gap _tooLarge =
        new(GapKind.Failed, "a list is too large for this agent's memory") { NextStep = "Run \"consul status\", which has no such limit." };

    /// <summary>A body is decoded outside the budget, and several are read at once.</summary>
    private int BodyBytesMax => (int)Math.Min(16 * 1024 * 1024, budget.Shares.HeapBytes / 48);

    public async Task<Observed<byte[]>> ReadAsync(AgentRead read, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadWholeAsync(read, cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException failure)
        {
            return new(null, Gap.Unreadable(failure.Status.Detail));
        }
    }

    private async Task<Observed<byte[]>> ReadWholeAsync(AgentRead read, CancellationToken cancellationToken)
    {
        ApiResponse served = await serve(caller, "/v1/" + read.Path, ApiQuery.Of([.. read.Parameters]), cancellationToken)
            .ConfigureAwait(false);
        bool isStreamed = !served.IsComplete;
        using ApiResponse response = isStreamed
            ? await ResponseTransfer.CollectAsync(budget, served, "GET", BodyBytesMax, cancellationToken).ConfigureAwait(false)
            : served;
        if ((isStreamed && response.Status == 503) || response.Body.Length > BodyBytesMax)
        {
            return new(null, _tooLarge);
        }

        return response.Status == 200
            ? new(response.Body.ToArray(), Gap.OfSuccess(MetaOf(response), read.Permission))
            : new(null, Gap.OfRefusal(response.Status, Encoding.UTF8.GetString(response.Body.Span), read.Permission));
    }

    private static QueryMeta MetaOf(ApiResponse response)
    {
        return new QueryMeta
        {
            LastIndex = Number("X-Consul-Index"),
            LastContact = TimeSpan.FromMilliseconds(Number("X-Consul-LastContact")),
            KnownLeader = Header("X-Consul-KnownLeader") is "true",
            IsFilteredByAcls = Header(ApiResponse.FilteredByAclsHeader) is "true",
        };

        string? Header(string name) =>
            response.Headers.FirstOrDefault(header => string.Equals(header.Key, name, StringComparison.OrdinalIgnoreCase)).Value;

        ulong Number(string name) => ulong.TryParse(Header(name), CultureInfo.InvariantCulture, out ulong number) ? number : 0;
    }
}

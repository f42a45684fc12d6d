using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Cli.Hints;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Commands.Status;

/// <summary>A command observes by itself, so that it also works with an agent that is down, or of an earlier release.</summary>
internal sealed class HttpAgentReader(ConsulClient client) : IAgentReader
{
    private const int BodyBytesMax = 64 * 1024 * 1024;

    public async Task<Observed<byte[]>> ReadAsync(AgentRead read, CancellationToken cancellationToken)
    {
        try
        {
            ConsulStreamRequest request = RawApi.Query(read.Path, read.Parameters);
            using ConsulStream response = await client.OpenAsync(request, cancellationToken).ConfigureAwait(false);
            byte[] body = await BoundedRead.ToEndAsync(response.Body, BodyBytesMax, cancellationToken).ConfigureAwait(false);
            return new(body, Gap.OfSuccess(response.Meta, read.Permission));
        }
        catch (ConsulException failure) when (failure.StatusCode == 0)
        {
            string? nextStep = ErrorHints.For(failure.Message, canReadStale: false);
            return new(null, new Gap(GapKind.NoResponse, failure.Message) { NextStep = nextStep });
        }
        catch (ConsulException failure)
        {
            return new(null, Gap.OfRefusal(failure.StatusCode, failure.Body, read.Permission));
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException or HttpRequestException)
        {
            return new(null, Gap.Unreadable(failure.Message));
        }
    }
}

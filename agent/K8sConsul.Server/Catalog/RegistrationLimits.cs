using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Commands;
using K8sConsul.State.Limits;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Catalog;

/// <summary>
/// Lets an agent find out what no server would store, whatever its state. It takes the steps that a leader takes for
/// <c>/v1/catalog/register</c>, so it has no limits of its own.
/// </summary>
public static class RegistrationLimits
{
    /// <returns>Why every server would refuse the registration, or null.</returns>
    public static string? FindRefusal(RegisterRequest request)
    {
        using var body = new PooledBuffer();
        ApiFields.Write(new GoJsonWriter(body, pretty: false), request, JsonForm.ForOlderReaders);
        return FindRefusal(body.Span, checksNames: true);
    }

    /// <returns>Why every server would refuse a request with this body, or null.</returns>
    public static string? FindRefusal(ReadOnlySpan<byte> body, bool checksNames)
    {
        if (body.Length > ApiRoute.DefaultBodyBytesMax)
        {
            return FormattableString.Invariant(
                $"the request to the servers would have {body.Length} bytes, and the limit is {ApiRoute.DefaultBodyBytesMax}");
        }

        try
        {
            (RegisterCommand command, _) = RegisterBody.Decode(body, datacenter: string.Empty);
            RegisterBody.Validate(command);
            return WriteLimits.Check(WithService(command), checksNames);
        }
        catch (Exception refusal) when (refusal is GoJsonException or ApiRefusedException)
        {
            return refusal.Message;
        }
    }

    /// <summary>The limits are checked on an empty state, where a check without its service would not be stored at all.</summary>
    private static RegisterCommand WithService(RegisterCommand command) =>
        command is { Service: null, Checks: [{ ServiceId: { Length: > 0 } id }] }
            ? command with { Service = new ServiceRecord { Node = command.Node.Node, Id = id, Service = "service" } }
            : command;
}

using System.Text;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Records;

namespace K8sConsul.Api.Json;

/// <summary>
/// Decodes a service in the body of a catalog registration. Errors name a field as Go does: the struct that holds the field, then the path
/// to it.
/// </summary>
public static class ServiceBody
{
    /// <param name="body">An object, or null.</param>
    /// <param name="strict">Whether unknown members are refused.</param>
    /// <exception cref="GoJsonException">The body is invalid. The message is that of Go's decoder.</exception>
    public static ServiceRecord Decode(GoJsonValue body, bool strict = true) =>
        ApiFields.ReadServiceRecord(body, new JsonPlace("RegisterRequest.Service", "Service.", IsStrict: strict));

    /// <summary>Serializes JSON that is stored uninterpreted: without white space, and with members in their original order.</summary>
    public static string Compact(GoJsonValue value)
    {
        if (value.IsNull)
        {
            return string.Empty;
        }

        using var buffer = new PooledBuffer();
        new GoJsonWriter(buffer, pretty: false).Value(value);
        return Encoding.UTF8.GetString(buffer.Span);
    }
}

using System.Text;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Records;

namespace K8sConsul.Api.Json;

/// <summary>
/// A service as catalog registrations give it. The field names in errors are Go's: the struct that holds the field, then
/// the path to it.
/// </summary>
public static class ServiceBody
{
    /// <param name="body">An object, or null.</param>
    /// <param name="strict">Refuses members that it does not know.</param>
    /// <exception cref="GoJsonException">In the words of Go's decoder.</exception>
    public static ServiceRecord Decode(GoJsonValue body, bool strict = true) =>
        ApiFields.ReadServiceRecord(body, new JsonPlace("RegisterRequest.Service", "Service.", IsStrict: strict));

    /// <summary>JSON that is kept as it is: compact, members in order.</summary>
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

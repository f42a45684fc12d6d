using K8sConsul.Go;

namespace K8sConsul.Api;

/// <summary>Refuses the query parameters that an operation would ignore; see <see cref="ApiOperation.Parameters"/>.</summary>
internal static class ParameterRule
{
    private const int QuotedLengthMax = 64;

    /// <summary>Clients add these to every request. The HTTP port has refused a namespace already.</summary>
    private static readonly string[] _ofAllRequests = ["dc", "datacenter", "token", "pretty", "ns", "partition"];

    private static readonly string[] _ofReads = ["stale", "max_stale", "consistent", "leader"];

    /// <exception cref="ApiRefusedException">400: a parameter is unknown, or one of the operation's own is repeated.</exception>
    public static void Demand(ApiRequest request, IReadOnlyList<string> own)
    {
        foreach ((string name, _) in request.Query.Parameters)
        {
            if (own.Contains(name, StringComparer.Ordinal))
            {
                if (request.Query.All(name).Skip(1).Any())
                {
                    throw ApiRefusedException.BadRequest($"The parameter {GoText.Quote(name)} is given twice");
                }
            }
            else if (!IsCommon(name, request.Method))
            {
                string quoted = GoText.Quote(name[..Math.Min(name.Length, QuotedLengthMax)]);
                throw ApiRefusedException.BadRequest(
                    $"Unknown parameter {quoted}. This endpoint takes: {string.Join(", ", own.Append("dc"))}");
            }
        }
    }

    private static bool IsCommon(string name, string method) =>
        Array.IndexOf(_ofAllRequests, name) >= 0 || (method == "GET" && Array.IndexOf(_ofReads, name) >= 0);
}

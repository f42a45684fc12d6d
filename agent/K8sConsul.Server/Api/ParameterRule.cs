using K8sConsul.Go;

namespace K8sConsul.Api;

/// <summary>Refuses the query parameters that an operation would ignore; see <see cref="ApiOperation.Parameters"/>.</summary>
internal static class ParameterRule
{
    private const int QuotedLengthMax = 64;

    /// <summary>Clients add these to every request. The HTTP port has checked namespaces and partitions already.</summary>
    private static readonly string[] _ofAllRequests = ["dc", "datacenter", "token", "pretty", "ns", "partition"];

    private static readonly string[] _ofReads = ["stale", "max_stale", "consistent", "leader"];

    /// <exception cref="ApiRefusedException">400: a parameter is unknown, or one of the operation's own is repeated.</exception>
    public static void Demand(ApiRequest request, IReadOnlyList<string> own)
    {
        // Plain loops, because with LINQ three parameters took 5,600 instructions.
        IReadOnlyList<KeyValuePair<string, string>> given = request.Query.Parameters;
        for (int i = 0; i < given.Count; i++)
        {
            string name = given[i].Key;
            if (IsAmong(name, own))
            {
                if (IsRepeatedAfter(given, i))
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

    private static bool IsAmong(string name, IReadOnlyList<string> names)
    {
        for (int i = 0; i < names.Count; i++)
        {
            if (names[i] == name)
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsRepeatedAfter(IReadOnlyList<KeyValuePair<string, string>> given, int index)
    {
        string name = given[index].Key;
        for (int i = index + 1; i < given.Count; i++)
        {
            if (given[i].Key == name)
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsCommon(string name, string method) =>
        Array.IndexOf(_ofAllRequests, name) >= 0 || (method == "GET" && Array.IndexOf(_ofReads, name) >= 0);
}

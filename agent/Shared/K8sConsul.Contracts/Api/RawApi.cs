using K8sConsul.Contracts.Client;

namespace K8sConsul.Contracts.Api;

/// <summary>Reads without a model, for callers that must see every field of a response.</summary>
public static class RawApi
{
    /// <param name="path">What follows <c>/v1/</c>, not escaped.</param>
    /// <param name="flag">A query parameter without a value, such as <c>recurse</c>; empty for none.</param>
    public static ConsulStreamRequest Get(string path, string flag = "")
    {
        var request = new ConsulStreamRequest("GET", "/v1/" + path);
        request.Query.AddFlag(flag, flag.Length > 0);
        return request;
    }

    /// <param name="path">What follows <c>/v1/</c>, not escaped.</param>
    /// <param name="parameters">Those of the query. One with an empty value is a flag.</param>
    public static ConsulStreamRequest Query(string path, IEnumerable<KeyValuePair<string, string>> parameters)
    {
        ArgumentNullException.ThrowIfNull(parameters);
        var request = new ConsulStreamRequest("GET", "/v1/" + path);
        foreach ((string name, string value) in parameters)
        {
            request.Query.Add(name, value);
        }

        return request;
    }
}

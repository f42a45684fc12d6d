namespace K8sConsul.Benchmarks.Scenarios.Breadth.Samples;

/// <summary>A request, and what shows that it has succeeded.</summary>
/// <remarks>
/// Paths, bodies and tokens can contain variables in angle brackets. <c>n</c> is the number of the repetition, <c>odd</c> and
/// <c>flapping</c> alternate with it, <c>key</c> is its gossip key, and <c>random</c> is 300 kB of random bytes. Others are predefined by
/// the session, or have the value that an earlier call has <see cref="HttpCall.Keeps">kept</see>.
/// </remarks>
internal abstract record Call
{
    /// <param name="shows">A text that the response must contain.</param>
    public static HttpCall Get(string path, string shows) => new("GET", path, string.Empty) { Shows = shows };

    public static HttpCall Put(string path, string body = "") => new("PUT", path, body);

    public static HttpCall Post(string path, string body = "") => new("POST", path, body);

    public static HttpCall Delete(string path, string body = "") => new("DELETE", path, body);
}

/// <summary>An HTTP request. A response of <c>false</c> is a failure, whatever its status.</summary>
internal sealed record HttpCall(string Method, string Path, string Body) : Call
{
    public int Status { get; init; } = 200;

    public string Shows { get; init; } = string.Empty;

    public string Token { get; init; } = "<management>";

    /// <summary>The variable that gets a member of the response, or the whole response if the member is null.</summary>
    public (string Variable, string? Member)? Keeps { get; init; }

    public HttpCall Keep(string variable, string? member = "ID") => this with { Keeps = (variable, member) };
}

/// <summary>A DNS query. Its response must have at least one answer, or be NXDOMAIN if the name does not exist.</summary>
internal sealed record DnsCall(string Name, ushort Type) : Call
{
    public bool Exists { get; init; } = true;

    public bool UsesTcp { get; init; }
}

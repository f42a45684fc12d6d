using K8sConsul.Clustering.Sync;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Local;

/// <summary>How a check runs through a listener of its service's proxy (<c>Expose.Checks</c>).</summary>
internal static class ExposedCheck
{
    private const string GrpcHealthPath = "/grpc.health.v1.Health/Check";

    /// <returns>Null unless it is an HTTP or gRPC check without TLS: exposed listeners speak plain text.</returns>
    public static ExposePathRecord? PathOf(LocalCheck check) => check.Definition is { } run && Target(run) is { } target
        ? new ExposePathRecord(
            check.Record.ExposedPort,
            run.Kind == "grpc" ? GrpcHealthPath : target.AbsolutePath,
            target.Port,
            run.Kind == "grpc" ? "http2" : "http",
            ParsedFromCheck: true)
        : null;

    /// <summary>The definition with the listener's <c>host:port</c> in place of the application's.</summary>
    public static CheckDefinitionRecord Through(CheckDefinitionRecord run, string listener) => Target(run) switch
    {
        null => run,
        _ when run.Kind == "grpc" => run with { Grpc = run.Grpc.Split('/', 2) is [_, var service] ? $"{listener}/{service}" : listener },
        { UserInfo: "" } url => run with { Http = $"http://{listener}{url.PathAndQuery}" },
        var url => run with { Http = $"http://{url.UserInfo}@{listener}{url.PathAndQuery}" },
    };

    private static Uri? Target(CheckDefinitionRecord run)
    {
        string? url = run.Kind switch
        {
            "http" => run.Http,
            "grpc" when !run.GrpcUseTls => "http://" + run.Grpc,
            _ => null,
        };
        return Uri.TryCreate(url, UriKind.Absolute, out Uri? target) && target.Scheme == Uri.UriSchemeHttp ? target : null;
    }
}

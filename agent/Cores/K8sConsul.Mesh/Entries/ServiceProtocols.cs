namespace K8sConsul.Mesh;

/// <summary>The class is partial so that a test build can add a value.</summary>
public static partial class ServiceProtocols
{
    public const string Tcp = "tcp";
    public const string Http = "http";
    public const string Http2 = "http2";
    public const string Grpc = "grpc";

    public static ValueSet All { get; } = new(Tcp, Http, Http2, Grpc);

    /// <summary>Whether the proxy sees single requests, which routers, splitters and L7 intentions need.</summary>
    public static bool IsHttp(string protocol) => protocol is Http or Http2 or Grpc;

    public static bool IsKnown(string protocol) => All.Contains(protocol);
}

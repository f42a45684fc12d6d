using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Gateways.Api;

internal static class Redirects
{
    /// <summary>The scheme, host and port of a redirect's location. The usual port of the scheme is left out.</summary>
    /// <param name="host">That of the request, without its port.</param>
    public static string Origin(GatewayRedirect redirect, bool usesTls, ReadOnlySpan<char> host, int listenerPort)
    {
        string ownScheme = usesTls ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
        string scheme = redirect.Scheme.Length > 0 ? redirect.Scheme : ownScheme;
        int usualPort = scheme == Uri.UriSchemeHttps ? 443 : 80;
        int port = redirect switch
        {
            { Port: > 0 } => redirect.Port,
            { Scheme.Length: > 0 } => usualPort,
            _ => listenerPort,
        };
        ReadOnlySpan<char> name = redirect.Hostname.Length > 0 ? redirect.Hostname : host;
        return port == usualPort ? $"{scheme}://{name}" : $"{scheme}://{name}:{port}";
    }
}

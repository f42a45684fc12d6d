namespace K8sConsul.Cli.Hints;

/// <summary>The flags and variables that set up one connection, as a hint names them.</summary>
internal sealed record ConnectionFlags(string Address, string Token, string Ca, string Certificate, string ServerName)
{
    public static ConnectionFlags Usual { get; } = new(
        Address: "-http-addr or CONSUL_HTTP_ADDR",
        Token: "-token, -token-file or CONSUL_HTTP_TOKEN",
        Ca: "-ca-file or CONSUL_CACERT",
        Certificate: "-client-cert and -client-key, or CONSUL_CLIENT_CERT and CONSUL_CLIENT_KEY",
        ServerName: "-tls-server-name or CONSUL_TLS_SERVER_NAME");
}

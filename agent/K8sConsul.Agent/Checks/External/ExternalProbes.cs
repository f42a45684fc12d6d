using K8sConsul.Agent.Checks.Probes;
using K8sConsul.Agent.Local;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Settings;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Checks.External;

/// <summary>The agent's network probes, restricted for checks that a server runs on behalf of others.</summary>
/// <remarks>They never present the server's certificate, use no HTTP proxy, and read no response body.</remarks>
internal sealed class ExternalProbes(TargetGuard guard, TimeProvider time) : IExternalProbes, IDisposable
{
    private const int OutputBytesMax = 1024;

    private static readonly TimeSpan TimeoutMax = TimeSpan.FromMinutes(1);

    /// <summary>A missing issuer would be downloaded from any URL that the target's certificate names, past the guard.</summary>
    private static readonly ProbeTls Tls = new(TrustedAuthorities.OfflineSystemRoots.ClientOptions);

    private readonly HttpProbe _http = new(Tls, time, guard.ResolveAsync);
    private readonly TcpProbe _tcp = new(Tls, time, guard.ResolveAsync);
    private readonly UdpProbe _udp = new(time, guard.ResolveAsync);
    private readonly GrpcProbe _grpc = new(Tls, time, guard.ResolveAsync);
    private readonly H2PingProbe _h2Ping = new(Tls, time, guard.ResolveAsync);
    private readonly NodePing _ping = new(guard.ResolveAsync, time);

    public async Task<(string Status, string Output)> RunAsync(CheckDefinitionRecord check, CancellationToken cancellationToken)
    {
        IProbe probe = check switch
        {
            { Http.Length: > 0 } => _http,
            { Tcp.Length: > 0 } => _tcp,
            { Udp.Length: > 0 } => _udp,
            { Grpc.Length: > 0 } => _grpc,
            _ => _h2Ping,
        };
        CheckDefinitionRecord bounded = check.Timeout > TimeoutMax ? check with { Timeout = TimeoutMax } : check;
        return await ResultOfAsync(probe.RunAsync(bounded, OutputBytesMax, cancellationToken), cancellationToken).ConfigureAwait(false);
    }

    public Task<(string Status, string Output)> PingAsync(string host, CancellationToken cancellationToken) =>
        ResultOfAsync(_ping.RunAsync(host, cancellationToken), cancellationToken);

    public void Dispose() => _http.Dispose();

    private static async Task<(string Status, string Output)> ResultOfAsync(Task<CheckResult> run, CancellationToken cancellationToken)
    {
        CheckResult result;
        try
        {
            result = await run.ConfigureAwait(false);
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            // The catalog does not validate definitions. One that cannot run must not stay passing.
            result = CheckResult.Critical(failure.Message);
        }

        return (result.Status, CheckOutput.Cut(result.Output, OutputBytesMax));
    }
}

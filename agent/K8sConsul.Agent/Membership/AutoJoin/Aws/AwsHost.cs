using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Contracts.Client;
using K8sConsul.Outside;

namespace K8sConsul.Agent.Membership.AutoJoin.Aws;

/// <summary>All that the AWS provider uses of its surroundings.</summary>
/// <param name="variables">The environment.</param>
/// <param name="send">Sends one request.</param>
internal sealed class AwsHost(
    Func<string, string?> variables,
    Func<OutsideRequest, OutsideOptions, CancellationToken, Task<OutsideResponse>> send,
    TimeProvider time)
{
    /// <summary>A page of instances has about 10 KiB for each.</summary>
    private const int PageBytesMax = 8 * 1024 * 1024;

    private const int CaBundleBytesMax = 4 * 1024 * 1024;

    /// <summary>Never through a proxy, which would get the token and answer with its own machine's role.</summary>
    private static readonly OutsideOptions _metadataOptions = new() { Timeout = TimeSpan.FromSeconds(5), ResponseBytesMax = 64 * 1024 };

    public TimeProvider Time => time;

    public static AwsHost OfThisMachine(TimeProvider time) => new(
        Environment.GetEnvironmentVariable,
        async (request, options, cancellationToken) =>
        {
            using var client = new OutsideClient(options, time);
            return await client.SendAsync(request, cancellationToken).ConfigureAwait(false);
        },
        time);

    /// <returns>The first of these variables that is not empty, or null.</returns>
    public string? Variable(params string[] names) => names.Select(variables).FirstOrDefault(static value => value is { Length: > 0 });

    public bool IsTrue(string name) => string.Equals(variables(name), "true", StringComparison.OrdinalIgnoreCase);

    /// <summary>Sends a request to a service of AWS, through the proxy that the environment names.</summary>
    /// <returns>The response, whatever its status is.</returns>
    public Task<OutsideResponse> CallAsync(OutsideRequest request, CancellationToken cancellationToken)
    {
        var options = new OutsideOptions
        {
            Timeout = TimeSpan.FromSeconds(30),
            ResponseBytesMax = PageBytesMax,
            Proxy = new EnvironmentProxy(variables),
            Tls = Variable("AWS_CA_BUNDLE") is { } bundle ? OptionsThatTrust(bundle) : null,
        };
        return SendAsync(request, options, cancellationToken);
    }

    /// <summary>Sends a request to a metadata service of this machine or container.</summary>
    /// <returns>The response, whatever its status is.</returns>
    public Task<OutsideResponse> ReadMetadataAsync(OutsideRequest request, CancellationToken cancellationToken) =>
        SendAsync(request, _metadataOptions, cancellationToken);

    private static SslClientAuthenticationOptions OptionsThatTrust(string bundle)
    {
        byte[] pem = GoFile.TryReadAll(bundle, CaBundleBytesMax, out string error)
            ?? throw new DiscoveryException($"AWS_CA_BUNDLE: {error}");
        var authorities = new X509Certificate2Collection();
        return CertificateFiles.TryAddAuthorities(Encoding.UTF8.GetString(pem), authorities)
            ? new TrustedAuthorities(authorities).ClientOptions()
            : throw new DiscoveryException($"AWS_CA_BUNDLE: {bundle} contains no PEM certificate, or a damaged one");
    }

    private async Task<OutsideResponse> SendAsync(OutsideRequest request, OutsideOptions options, CancellationToken cancellationToken)
    {
        try
        {
            return await send(request, options, cancellationToken).ConfigureAwait(false);
        }
        catch (OutsideException failure)
        {
            throw new DiscoveryException($"{OutsideUrl.Origin(request.Url)}: {failure.Message}");
        }
    }
}

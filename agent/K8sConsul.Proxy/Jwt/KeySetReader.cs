using System.Security.Cryptography;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Jwt;
using K8sConsul.Mesh;
using K8sConsul.Outside;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Jwt;

/// <summary>Reads a provider's keys from its entry, a file or a URL.</summary>
/// <param name="source">Valid by <see cref="JwtProviderRules"/>.</param>
/// <param name="readFile">Takes the name of the entry's field and its path. It throws an <see cref="IOException"/>.</param>
internal sealed class KeySetReader(JwksSource source, Func<string, string, byte[]> readFile, TimeProvider time)
{
    /// <summary>A key with its certificate chain has a few KiB.</summary>
    private const int ResponseBytesMax = 512 * 1024;

    private static readonly TimeSpan _defaultTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Whether both read the same document, and trust the same CAs for it.</summary>
    public static bool AreSame(JwksSource first, JwksSource second) => first.Local == second.Local
        && first.Remote?.Uri == second.Remote?.Uri
        && first.Remote?.JwksCluster?.TlsCertificates?.TrustedCa == second.Remote?.JwksCluster?.TlsCertificates?.TrustedCa;

    public DocumentSchedule Schedule()
    {
        var usual = new DocumentSchedule();
        TimeSpan freshFor = Or(source.Remote?.CacheDuration, usual.FreshFor);
        return usual with { FreshFor = freshFor, UsableFor = freshFor > usual.UsableFor ? freshFor : usual.UsableFor };
    }

    /// <exception cref="OutsideException">The keys cannot be read.</exception>
    public async Task<SigningKeys> ReadAsync()
    {
        try
        {
            ReadOnlyMemory<byte> json = source.Remote is { } remote
                ? await FetchAsync(remote)
                : await LongWork.RunAsync(() => ReadLocal(source.Local!), CancellationToken.None);
            return SigningKeys.ReadKeySet(GoJsonParser.ParseRequest(KeySetText.ToUtf8(json.Span)), JwksRules.KeysMax) ?? throw NoKeySet();
        }
        catch (GoJsonException)
        {
            throw NoKeySet();
        }
        catch (Exception failure) when (failure is IOException or CryptographicException)
        {
            throw new OutsideException(failure.Message);
        }
    }

    private static OutsideException NoKeySet() => new($"the document is not a JSON Web Key Set of at most {JwksRules.KeysMax} keys");

    private static TimeSpan Or(TimeSpan? given, TimeSpan usual) => given > TimeSpan.Zero ? given.Value : usual;

    private byte[] ReadLocal(LocalJwks local) =>
        local.Filename.Length > 0 ? readFile(nameof(local.Filename), local.Filename) : Convert.FromBase64String(local.Jwks);

    /// <summary>Many requests wait for one fetch, so none of them cancels it. The client has a timeout.</summary>
    private async Task<ReadOnlyMemory<byte>> FetchAsync(RemoteJwks remote)
    {
        using var client = new OutsideClient(await LongWork.RunAsync(() => OptionsOf(remote), CancellationToken.None), time);
        var request = new OutsideRequest(HttpMethod.Get, new Uri(remote.Uri)) { Accept = "application/jwk-set+json, application/json" };
        OutsideResponse response = await client.SendAsync(request, CancellationToken.None);
        return response.IsSuccess ? response.Body : throw new OutsideException($"the server responded with status {response.StatusCode}");
    }

    private OutsideOptions OptionsOf(RemoteJwks remote)
    {
        JwksBackOff? pauses = remote.RetryPolicy?.RetryPolicyBackOff;
        TimeSpan firstPause = Or(pauses?.BaseInterval, TimeSpan.FromSeconds(1));
        TimeSpan connectTimeout = Or(remote.JwksCluster?.ConnectTimeout, _defaultTimeout);
        JwksTrustedCa? authorities = remote.JwksCluster?.TlsCertificates?.TrustedCa;
        return new OutsideOptions
        {
            Timeout = connectTimeout + Or(TimeSpan.FromMilliseconds(remote.RequestTimeoutMs), _defaultTimeout),
            RetriesMax = remote.RetryPolicy?.NumRetries ?? 0,
            Backoff = new ExponentialBackoff(firstPause, Or(pauses?.MaxInterval, 10 * firstPause)),
            ResponseBytesMax = ResponseBytesMax,
            Tls = authorities is null ? null : new TrustedAuthorities(PemOf(authorities).Certificates()).ClientOptions(),
            Proxy = new EnvironmentProxy(Environment.GetEnvironmentVariable),
        };
    }

    private PemText PemOf(JwksTrustedCa authorities) => authorities.Filename.Length > 0
        ? PemText.Decode(readFile("TrustedCA.Filename", authorities.Filename), authorities.Filename)
        : new PemText(authorities.InlinePem(), "TrustedCA");
}

using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using K8sConsul.Outside;

namespace K8sConsul.Agent.Membership.AutoJoin.Aws;

/// <summary>AWS Signature Version 4, for GET requests of the Query API.</summary>
internal sealed class SignatureV4(AwsCredentials credentials, string region, string service)
{
    private const string Algorithm = "AWS4-HMAC-SHA256";

    /// <param name="endpoint">Its path is kept, and its query is not.</param>
    /// <param name="parameters">Not percent-encoded. Each name occurs once.</param>
    public OutsideRequest Sign(Uri endpoint, IEnumerable<(string Name, string Value)> parameters, DateTimeOffset now)
    {
        // The query is sent in its canonical form.
        IEnumerable<string> pairs = parameters
            .Select(static parameter => (Name: Uri.EscapeDataString(parameter.Name), Value: Uri.EscapeDataString(parameter.Value)))
            .OrderBy(static parameter => parameter.Name, StringComparer.Ordinal)
            .Select(static parameter => $"{parameter.Name}={parameter.Value}");
        string query = string.Join('&', pairs);
        var url = new Uri($"{endpoint.GetLeftPart(UriPartial.Path)}?{query}");

        string time = now.UtcDateTime.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        List<(string Name, string Value)> headers = [("host", url.Authority), ("x-amz-date", time)];
        if (credentials.SessionToken.Length > 0)
        {
            headers.Add(("x-amz-security-token", credentials.SessionToken));
        }

        string names = string.Join(';', headers.Select(static header => header.Name));
        string canonicalHeaders = string.Concat(headers.Select(static header => $"{header.Name}:{header.Value}\n"));

        // All services but S3 encode the path a second time.
        string path = string.Join('/', url.AbsolutePath.Split('/').Select(static segment => Uri.EscapeDataString(segment)));
        string canonicalRequest = string.Join('\n', "GET", path, query, canonicalHeaders, names, Hash(string.Empty));
        return new OutsideRequest(HttpMethod.Get, url)
        {
            Accept = string.Empty,
            Headers = [.. headers.Skip(1), ("Authorization", Authorization(canonicalRequest, names, time))],
        };
    }

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    private static byte[] Hmac(byte[] key, string text) => HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text));

    private string Authorization(string canonicalRequest, string signedHeaders, string time)
    {
        string[] scopeParts = [time[..8], region, service, "aws4_request"];
        string scope = string.Join('/', scopeParts);
        byte[] key = scopeParts.Aggregate(Encoding.UTF8.GetBytes("AWS4" + credentials.SecretAccessKey), Hmac);
        string signature = Convert.ToHexStringLower(Hmac(key, string.Join('\n', Algorithm, time, scope, Hash(canonicalRequest))));
        return $"{Algorithm} Credential={credentials.AccessKeyId}/{scope}, SignedHeaders={signedHeaders}, Signature={signature}";
    }
}

using System.Text;
using K8sConsul.Outside;

namespace K8sConsul.Agent.Membership.AutoJoin.Aws;

/// <summary>The metadata service of an EC2 instance, by IMDSv2 only. Lives for one query, so its token cannot expire.</summary>
internal sealed class InstanceMetadata(AwsHost host)
{
    private const string Roles = "latest/meta-data/iam/security-credentials/";
    private const string TokenSeconds = "300";

    private string? _token;

    public async Task<string> ReadRegionAsync(CancellationToken cancellationToken)
    {
        OutsideResponse identity = await GetAsync("latest/dynamic/instance-identity/document", cancellationToken).ConfigureAwait(false);
        return AwsJson.Fields(identity, "the instance's identity")("region");
    }

    public async Task<AwsCredentials> ReadCredentialsAsync(CancellationToken cancellationToken)
    {
        OutsideResponse roles = await GetAsync(Roles, cancellationToken).ConfigureAwait(false);
        string role = TextOf(roles).Split('\n')[0].Trim();
        if (!roles.IsSuccess || role.Length == 0)
        {
            throw new DiscoveryException($"the instance has no IAM role (status {roles.StatusCode})");
        }

        OutsideResponse response = await GetAsync(Roles + Uri.EscapeDataString(role), cancellationToken).ConfigureAwait(false);
        return AwsCredentials.OfResponse("the instance's role", AwsJson.Fields(response, "the instance's role"), "Token");
    }

    private static string TextOf(OutsideResponse response) => Encoding.UTF8.GetString(response.Body.Span).Trim();

    private async Task<OutsideResponse> GetAsync(string path, CancellationToken cancellationToken)
    {
        Uri service = AwsEndpoints.OfInstanceMetadata(host);
        _token ??= await ReadTokenAsync(service, cancellationToken).ConfigureAwait(false);
        var request = new OutsideRequest(HttpMethod.Get, new Uri(service, "/" + path))
        {
            Accept = string.Empty,
            Headers = [("X-aws-ec2-metadata-token", _token)],
        };
        return await host.ReadMetadataAsync(request, cancellationToken).ConfigureAwait(false);
    }

    private async Task<string> ReadTokenAsync(Uri service, CancellationToken cancellationToken)
    {
        var request = new OutsideRequest(HttpMethod.Put, new Uri(service, "/latest/api/token"))
        {
            Accept = string.Empty,
            Headers = [("X-aws-ec2-metadata-token-ttl-seconds", TokenSeconds)],
            IsRepeatable = true,
        };
        OutsideResponse response;
        try
        {
            response = await host.ReadMetadataAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (DiscoveryException failure)
        {
            throw new DiscoveryException($"{failure.Message} (in a container on EC2, the metadata service needs a hop limit of 2)");
        }

        return response.IsSuccess && TextOf(response) is { Length: > 0 } token
            ? token
            : throw new DiscoveryException($"the metadata service gave no IMDSv2 token: status {response.StatusCode}");
    }
}

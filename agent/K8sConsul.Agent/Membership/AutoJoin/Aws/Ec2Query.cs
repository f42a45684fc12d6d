using System.Globalization;
using K8sConsul.Agent.Configuration;
using K8sConsul.Outside;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Membership.AutoJoin.Aws;

/// <summary><c>provider=aws</c>: the addresses of the running EC2 instances that have a tag. Lives for one attempt to join.</summary>
internal sealed class Ec2Query(AwsArguments arguments, AwsHost host)
{
    /// <summary>Each is joined in turn, and a few are enough. The rest are not read.</summary>
    public const int AddressesMax = 1000;

    /// <summary>A page may be empty and still have a successor.</summary>
    public const int PagesMax = 500;

    private const int PageSize = 100;
    private const string Action = "DescribeInstances";

    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(2);

    private readonly InstanceMetadata _instance = new(host);

    /// <exception cref="DiscoveryException">There is no region or no credentials, or EC2 does not answer or refuses.</exception>
    public async Task<IReadOnlyList<string>> FindAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(_timeout, host.Time, cancellationToken);
        try
        {
            string region = await ExplainAsync("no region", FindRegionAsync(deadline.Token)).ConfigureAwait(false);
            Task<AwsCredentials> search = new CredentialChain(host, _instance).FindAsync(arguments, region, deadline.Token);
            AwsCredentials credentials = await ExplainAsync("no credentials", search).ConfigureAwait(false);
            Task<IReadOnlyList<string>> listing = ListAsync(region, credentials, deadline.Token);
            return await ExplainAsync($"in {region}, with credentials from {credentials.Source}", listing).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new DiscoveryException($"aws: the query did not finish within {(int)_timeout.TotalSeconds} s");
        }
    }

    private static async Task<T> ExplainAsync<T>(string context, Task<T> step)
    {
        try
        {
            return await step.ConfigureAwait(false);
        }
        catch (DiscoveryException failure)
        {
            throw new DiscoveryException($"aws: {context}: {failure.Message}");
        }
    }

    /// <summary>As in go-discover, the default is where the agent runs, whatever <c>AWS_REGION</c> says.</summary>
    private async Task<string> FindRegionAsync(CancellationToken cancellationToken)
    {
        if (arguments.Region.Length > 0)
        {
            return arguments.Region;
        }

        string region = AwsEndpoints.Configured("ECS_CONTAINER_METADATA_URI_V4", host) is { } container
            ? await ReadTaskRegionAsync(container, cancellationToken).ConfigureAwait(false)
            : await _instance.ReadRegionAsync(cancellationToken).ConfigureAwait(false);
        return AwsArguments.IsRegion(region) ? region : throw new DiscoveryException("the metadata service names no valid region");
    }

    private async Task<string> ReadTaskRegionAsync(Uri container, CancellationToken cancellationToken)
    {
        var request = new OutsideRequest(HttpMethod.Get, OutsideUrl.Join(container, "task"));
        OutsideResponse response = await host.ReadMetadataAsync(request, cancellationToken).ConfigureAwait(false);
        string arn = AwsJson.Fields(response, "the ECS task")("TaskARN");
        return arn.Split(':') is ["arn", _, _, var region, ..] ? region : string.Empty;
    }

    private async Task<IReadOnlyList<string>> ListAsync(string region, AwsCredentials credentials, CancellationToken cancellationToken)
    {
        Uri endpoint = arguments.Endpoint.Length > 0 ? new Uri(arguments.Endpoint) : AwsEndpoints.OfService("ec2", region, host);
        var signature = new SignatureV4(credentials, region, "ec2");
        List<string> addresses = [];
        string next = string.Empty;
        for (int pages = 0; pages < PagesMax; pages++)
        {
            OutsideRequest request = signature.Sign(endpoint, Parameters(next), host.Time.GetUtcNow());
            OutsideResponse response = await host.CallAsync(request, cancellationToken).ConfigureAwait(false);
            var page = AwsXml.OfResponse(response, Action, [credentials.SecretAccessKey, credentials.SessionToken]);
            addresses.AddRange(AddressesIn(page));
            next = page.TextOf("nextToken");
            if (next.Length == 0 || addresses.Count >= AddressesMax)
            {
                return [.. addresses.Take(AddressesMax)];
            }
        }

        throw new DiscoveryException($"{Action}: there are more than {PagesMax} pages");
    }

    private List<(string Name, string Value)> Parameters(string nextToken)
    {
        List<(string Name, string Value)> parameters =
        [
            ("Action", Action),
            ("Version", "2016-11-15"),
            ("Filter.1.Name", "tag:" + arguments.TagKey),
            ("Filter.1.Value.1", arguments.TagValue),
            ("Filter.2.Name", "instance-state-name"),
            ("Filter.2.Value.1", "running"),
            ("MaxResults", PageSize.ToString(CultureInfo.InvariantCulture)),
        ];
        if (nextToken.Length > 0)
        {
            parameters.Add(("NextToken", nextToken));
        }

        return parameters;
    }

    /// <summary>An instance without an address of the wanted type is left out.</summary>
    private IEnumerable<string> AddressesIn(AwsXml page)
    {
        string path = arguments.AddressType switch
        {
            AwsAddressType.PublicV4 => "ipAddress",
            AwsAddressType.PublicV6 => "networkInterfaceSet/item/ipv6AddressesSet/item/ipv6Address",
            _ => "privateIpAddress",
        };
        return page.All("reservationSet/item/instancesSet/item/" + path)
            .Select(static address => address.Text)
            .Where(static text => IpText.TryParse(text, out _));
    }
}
